"""Makes every KazooClient of this process use TLS and a login, if COORDINATION_SECURED_FOLDER names the files for that."""
import functools
import os
from typing import Any

from kazoo.client import KazooClient

FOLDER = os.environ.get("COORDINATION_SECURED_FOLDER")
LOGIN = {"mechanism": "DIGEST-MD5", "username": "secured", "password": "secret"}


def secure_all_clients() -> None:
    if FOLDER is None:
        return
    # kazoo loads the system's authorities for each connection, which is too slow for tests that reconnect fifty clients.
    os.environ["SSL_CERT_FILE"] = f"{FOLDER}/trust.pem"
    initialize = KazooClient.__init__

    @functools.wraps(initialize)
    def initialize_secured(client: KazooClient, *arguments: Any, **options: Any) -> None:
        options.update(use_ssl=True, ca=f"{FOLDER}/trust.pem", certfile=f"{FOLDER}/client.pem", keyfile=f"{FOLDER}/client.pem")
        # A test of logins brings its own.
        if not any(scheme == "sasl" for scheme, _ in options.get("auth_data") or []):
            options.setdefault("sasl_options", LOGIN)
        initialize(client, *arguments, **options)

    KazooClient.__init__ = initialize_secured
