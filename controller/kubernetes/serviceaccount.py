"""Loads the credentials of the Pod's service account with the `kubernetes` package."""

import contextlib
import os
from pathlib import Path

from kubernetes.client import Configuration
from kubernetes.config import ConfigException, incluster_config, load_incluster_config

from controller.configuration.config import mistaken
from controller.configuration.values import exists
from informers.server import Server, TlsContexts, http_url


def is_mounted() -> bool:
    """Return whether this process runs in a Pod with a mounted service account token."""
    variables = incluster_config.SERVICE_HOST_ENV_NAME, incluster_config.SERVICE_PORT_ENV_NAME
    files = incluster_config.SERVICE_TOKEN_FILENAME, incluster_config.SERVICE_CERT_FILENAME
    return all(map(os.environ.get, variables)) and all(exists(Path(each)) for each in files)


def load_service_account(contexts: TlsContexts) -> Server:
    """Return the address and credentials for reaching the API server from inside a Pod.

    The token file is read again every minute. Raises ConfigError if the service account is
    unusable.
    """
    settings = Configuration(proxy="")
    try:
        load_incluster_config(settings)
        url = http_url(settings.host, "https")
    except (ConfigException, OSError, ValueError) as error:
        why = f"is set, but the Pod's service account cannot be used: {error}"
        raise mistaken("KUBERNETES_SERVICE_HOST", why) from None

    def authorization() -> str:
        # If the token file is empty or missing at the moment, keep using the previous token.
        with contextlib.suppress(ConfigException, OSError):
            settings.refresh_api_key_hook(settings)
        return str(settings.api_key["BearerToken"])

    return Server(url, tls=lambda: contexts.get(settings), authorization=authorization)
