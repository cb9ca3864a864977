"""`lldap-operator doctor` checks everything that the operator needs, and changes nothing."""

from controller.commands.doctor.cluster import POLICIES
from controller.commands.doctor.command import run_doctor

__all__ = ["POLICIES", "run_doctor"]
