"""Waiting for a run by comanda's API."""

import math
import time
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any, TypedDict
from urllib.parse import urlencode, urlsplit

from ._json import parse

_PAUSE = 0.1
_LONGEST_POLL = 30.0
_RESPONSE_TIME = 5.0


class Run(TypedDict, total=False):
    """A run as the API gives it, which has further members."""

    id: int
    idempotency_key: str
    state: str  # running, rolling_back, completed, failed, rolled_back or cancelled
    summary: str
    waits_for: str  # why it needs attention, or ""
    failed_step: str
    output: Any
    error: dict[str, Any]
    results: dict[str, Any]


class WaitError(Exception):
    """A wait has ended without what it waited for. The run may still go on, and `run` is how it was last seen."""

    def __init__(self, message: str, run: Run | None) -> None:
        super().__init__(message)
        self.run = run


def wait_for(url: str | None, token: str | None, key: str, step: str | None, timeout: float) -> Run:
    """Returns the run once it has ended, or once a step has its result. It asks again while comanda restarts."""
    if not url:
        raise RuntimeError("the application does not know comanda's address: set COMANDA_URL")
    deadline = time.monotonic() + timeout
    run: Run = {}
    while True:
        wait = min(max(deadline - time.monotonic(), 0), _LONGEST_POLL)
        query = {"key": key, "wait": f"{math.ceil(wait * 1000)}ms"}
        if step and run.get("state") != "rolling_back":  # a run has its error only at its end
            query["step"] = step
        page = _get_page(url, "/api/runs?" + urlencode(query), token, wait + _RESPONSE_TIME)
        run = next(iter(page["items"]), run)
        has_ended = run.get("state", "running") not in ("running", "rolling_back")
        if page.get("has_step_result") if step else has_ended:
            return run

        is_over = time.monotonic() >= deadline
        if run.get("waits_for") or has_ended or page.get("pruned") or is_over:
            what = f"the step {step} of {key} has no result" if step else f"the run {key} has not ended"
            reason = f" ({message})" if (message := run.get("error", {}).get("message")) else ""
            raise WaitError(f"{what}: {page.get('detail') or run.get('summary')}{reason}", run or None)
        time.sleep(_PAUSE)


def _get_page(url: str, path: str, token: str | None, timeout: float) -> Any:
    """An outage gives a page without items."""
    try:
        status, body = request("GET", url, path, {"Authorization": f"Bearer {token}"} if token else {}, timeout)
    except (OSError, HTTPException) as error:
        return {"items": [], "detail": f"comanda can't be reached ({error})"}
    if status == 200:
        return parse(body)
    detail = f"comanda has responded with {status}: {body.decode(errors='replace').strip()[:500]}"
    if status >= 500 or status == 429:
        return {"items": [], "detail": detail}
    raise RuntimeError(f"set COMANDA_TOKEN to a token of `comanda token add`, since {detail}" if status == 401 else detail)


def request(method: str, url: str, path: str, headers: dict[str, str], timeout: float | None) -> tuple[int, bytes]:
    """Follows no redirect and uses no proxy, so a token goes only to comanda."""
    base = urlsplit(url)
    if base.scheme not in ("http", "https"):
        raise ValueError("comanda's address must begin with http:// or https://")
    connection = (HTTPSConnection if base.scheme == "https" else HTTPConnection)(base.netloc, timeout=timeout)
    try:
        connection.request(method, base.path.rstrip("/") + path, headers=headers)
        response = connection.getresponse()
        return response.status, response.read()
    finally:
        connection.close()
