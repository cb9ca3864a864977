"""Logs in with the Pod's service account, through the `kubernetes` package."""

import contextlib
import os
from pathlib import Path

from kubernetes.client import Configuration
from kubernetes.config import ConfigException, incluster_config, load_incluster_config

from controller.configuration.config import mistaken
from controller.configuration.values import exists
from informers.server import Server, TlsContexts, http_url


def is_mounted() -> bool:
    """Tell whether this process runs in a Pod that has the files of a service account."""
    variables = incluster_config.SERVICE_HOST_ENV_NAME, incluster_config.SERVICE_PORT_ENV_NAME
    files = incluster_config.SERVICE_TOKEN_FILENAME, incluster_config.SERVICE_CERT_FILENAME
    return all(map(os.environ.get, variables)) and all(exists(Path(each)) for each in files)


def load_service_account(contexts: TlsContexts) -> Server:
    """Return the Pod's API server, whose token is read again every minute. Raises ConfigError."""
    settings = Configuration(proxy="")
    try:
        load_incluster_config(settings)
        url = http_url(settings.host, "https")
    except (ConfigException, OSError, ValueError) as error:
        why = f"is set, but the Pod's service account cannot be used: {error}"
        raise mistaken("KUBERNETES_SERVICE_HOST", why) from None

    def authorization() -> str:
        # While the file is empty or missing, the last token is the best there is.
        with contextlib.suppress(ConfigException, OSError):
            settings.refresh_api_key_hook(settings)
        return str(settings.api_key["BearerToken"])

    return Server(url, tls=lambda: contexts.get(settings), authorization=authorization)
