"""The route at which comanda calls the application's functions."""

import json
import logging
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from ._calls import Call, Database, Row, look_up
from ._json import parse
from ._signature import read_secrets, signature_fault

Functions = Mapping[str, Callable[[Call, Any], Row]]

_MOST_BODY_BYTES = 4 * 1024 * 1024
_JSON = {"Content-Type": "application/json"}
_log = logging.getLogger("comanda")


class Reply(NamedTuple):
    status: int
    headers: Mapping[str, str]
    body: bytes


def respond(
    database: Database,
    functions: Functions,
    secret: str | None,
    method: str,
    header: Callable[[str], str],
    read: Callable[[int], bytes],
) -> Reply:
    if method != "POST":
        return _failure(405, "this is comanda's route, which takes only a POST")
    call = None
    try:
        secrets = read_secrets(secret)
        body = read(_MOST_BODY_BYTES + 1)
        if len(body) > _MOST_BODY_BYTES:
            return _failure(413, "the body is over 4 MiB")
        if fault := signature_fault(secrets, header, body):
            return _failure(401, fault)

        message = parse(body)
        call = Call(message.get("function"), message.get("key"), message.get("aggregate_id"), int(header("webhook-timestamp")))
        return _dispatch(database, functions, message.get("action"), call, message.get("payload"))
    except Exception as error:
        _log.exception("%s has failed", call.name if call else "a request")
        if not call:  # anybody may have sent a request whose signature was not checked
            return _failure(500, "the request could not be checked: see the application's log")
        return _failure(500, f"{type(error).__name__}: {error}"[:1000])


def _dispatch(database: Database, functions: Functions, action: object, call: Call, payload: object) -> Reply:
    if action == "list":
        return _marked(200, "listed", json.dumps({"functions": sorted(functions)}))
    has_names = isinstance(call.name, str) and isinstance(call.key, str) and call.key != ""
    if has_names and action == "lookup":
        state, response = look_up(database, call)
        return _marked(200, "unclear" if state == "started" else state, response)
    if not has_names or action != "call":
        return _failure(400, "the kit does not know this request: list the effect in the table [app]")

    if call.name not in functions:
        return _failure(425, f"the application has no function {call.name}")
    state, response = functions[call.name](call, payload)
    if state == "absent":
        return _failure(503, "this request was signed before a lookup that found no outcome")
    if state == "started":
        return _failure(500, "this key was begun outside a transaction, and has no outcome: see what the function did")
    return _marked(200 if state == "done" else 422, state, response)


def _marked(status: int, outcome: str, body: str | None) -> Reply:
    return Reply(status, {**_JSON, "Comanda-Outcome": outcome}, (body or "{}").encode())


def _failure(status: int, error: str) -> Reply:
    return Reply(status, _JSON, json.dumps({"error": error}).encode())
