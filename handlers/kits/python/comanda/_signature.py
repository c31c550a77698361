"""comanda signs its requests by Standard Webhooks."""

import base64
import hmac
import time
from collections.abc import Callable

_TOLERANCE_SECONDS = 300
_LEAST_SECRET_BYTES = 24


def read_secrets(text: str | None) -> list[bytes]:
    """Takes one secret, or several with white space between them."""
    secrets = [base64.b64decode(secret.removeprefix("whsec_") + "==") for secret in (text or "").split()]
    if not secrets or any(len(secret) < _LEAST_SECRET_BYTES for secret in secrets):
        raise ValueError("the application has no valid secret: set COMANDA_APP_SECRET to the output of `openssl rand -base64 32`")
    return secrets


def signature_fault(secrets: list[bytes], header: Callable[[str], str], body: bytes) -> str:
    """Returns why a request is not comanda's, or "" if it is."""
    signed_at = header("webhook-timestamp")
    message = f"{header('webhook-id')}.{signed_at}.".encode() + body
    right = [b"v1," + base64.b64encode(hmac.digest(secret, message, "sha256")) for secret in secrets]
    given = header("webhook-signature").encode().split()
    if not any(hmac.compare_digest(signature, one) for signature in given for one in right):
        return "the signature is wrong: give comanda and the application the same secret"
    is_recent = abs(time.time() - int(signed_at)) <= _TOLERANCE_SECONDS
    return "" if is_recent else "the signature's time is over five minutes from the application's: check both clocks"
