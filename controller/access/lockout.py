"""Says whether an account is locked out, by what lldap shows of it."""

from controller.access.specs import has_disabled_address
from controller.login.record import is_password_revoked
from lldap import User


def is_locked_out(user: User) -> bool:
    """Tell whether neither a password nor "Forgot password" opens the account."""
    return has_disabled_address(user) and is_password_revoked(user)
