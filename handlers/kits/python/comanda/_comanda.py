import inspect
import os
import re
from collections.abc import Callable
from datetime import datetime
from typing import Any, TypeVar

from ._api import Run, wait_for
from ._calls import Call, Database, Row, run_in_transaction, run_outside
from ._json import stringify
from ._route import Reply, respond

Work = TypeVar("Work", bound=Callable[[Any, Call], object])

_RESERVED_KEY = re.compile(r"(refund|part_refund|inventory|release|comanda\.(step|periodic|end|rerun)):")
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")
_RULES_OF_KEYS = (
    "a key has at most 1,000 bytes and no reserved prefix such as refund:, an aggregate has 1 to 100 characters, "
    "and neither has a control character"
)


class Comanda:
    """The application's side of comanda: its functions, their route, and the tickets that it adds.

    `secret` checks comanda's requests. `url` and `token` are for waiting. Their defaults are the variables
    COMANDA_APP_SECRET, COMANDA_URL and COMANDA_TOKEN.
    """

    def __init__(
        self, database: Database, *, secret: str | None = None, url: str | None = None, token: str | None = None
    ) -> None:
        self.database = database
        self.secret = secret or os.environ.get("COMANDA_APP_SECRET")
        self.url = url or os.environ.get("COMANDA_URL")
        self.token = token or os.environ.get("COMANDA_TOKEN")
        self._functions: dict[str, Callable[[Call, Any], Row]] = {}

    def transactional(self, name: str) -> Callable[[Work], Work]:
        """Serves an effect by a function (payload, call) whose writes to the database commit once, with its result."""
        return self._define(name, run_in_transaction)

    def external(self, name: str) -> Callable[[Work], Work]:
        """Serves an effect by a function (payload, call) that may run twice, and gives call.key to an outside service."""
        return self._define(name, run_outside)

    def _define(self, name: str, run: Callable[[Database, Call, Callable[[], object]], Row]) -> Callable[[Work], Work]:
        if not isinstance(name, str):
            raise TypeError('give the decorator an effect\'s name, as in @comanda.transactional("stock.reserve")')

        def decorate(work: Work) -> Work:
            if name in self._functions:
                raise ValueError(f"the effect {name} has two functions")
            if inspect.iscoroutinefunction(work):
                raise TypeError(f"the function of {name} is async: write it with def")
            self._functions[name] = lambda call, payload: run(self.database, call, lambda: work(payload, call))
            return work

        return decorate

    def respond(self, method: str, header: Callable[[str], str | None], read: Callable[[int], bytes]) -> Reply:
        """The route, for any framework. `header` takes a name in lower case, and `read` returns the body up to a size."""
        return respond(self.database, self._functions, self.secret, method, lambda name: header(name) or "", read)

    def add(
        self, effect: str, payload: object, *, key: str, aggregate_id: object = None, not_before: datetime | None = None
    ) -> bool:
        """Adds a ticket in the caller's transaction. Returns False if its key is taken.

        `aggregate_id` says what the ticket belongs to. The default is the key's first 100 characters.
        """
        if not isinstance(key, str) or not key:
            raise TypeError("a ticket needs a key, such as checkout:7")
        aggregate = key[:100] if aggregate_id is None else str(aggregate_id)
        has_bad_size = len(key.encode()) > 1000 or not 1 <= len(aggregate) <= 100
        if has_bad_size or _RESERVED_KEY.match(key) or _CONTROL.search(key + aggregate):
            raise ValueError(f"the key {key[:100]!r} or its aggregate is invalid: {_RULES_OF_KEYS}")
        row: dict[str, object] = {
            "aggregate_id": aggregate,
            "effect_type": effect,
            "payload": stringify({} if payload is None else payload),
            "idempotency_key": key,
        }
        if not_before:
            row["not_before"] = round(not_before.timestamp() * 1000)
        sql = f"""INSERT INTO {self.database.outbox} ({", ".join(row)}) VALUES ({", ".join("%s" for _ in row)})
            ON CONFLICT (idempotency_key) DO NOTHING RETURNING idempotency_key"""
        return len(self.database.query(sql, list(row.values()))) > 0

    def start(
        self, workflow: str, input: object, *, key: str, aggregate_id: object = None, not_before: datetime | None = None
    ) -> bool:
        """Starts a run when the caller's transaction commits. `key` is the run's key."""
        return self.add(workflow, input, key=key, aggregate_id=aggregate_id, not_before=not_before)

    def signal(self, run: str, signal: str, data: object, *, key: str, aggregate_id: object = None) -> bool:
        """Signals a run. Build `key` from the event's id, so that only a repeat of that event adds nothing."""
        return self.add("comanda.signal", {"run": run, "signal": signal, "data": data}, key=key, aggregate_id=aggregate_id)

    def cancel(self, run: str, *, key: str | None = None, aggregate_id: object = None) -> bool:
        """Cancels the run with a key."""
        return self.add("comanda.cancel", {"run": run}, key=key or f"cancel:{run}", aggregate_id=aggregate_id)

    def wait_for_run(self, run: str, *, timeout: float = 30) -> Run:
        """Returns a run once it has ended, in whatever state. Call it after your commit.

        Raises WaitError if the seconds are over first, or the run needs attention.
        """
        return wait_for(self.url, self.token, run, None, timeout)

    def wait_for_step(self, run: str, step: str, *, timeout: float = 30) -> Any:
        """Returns a step's result while its run goes on. Raises WaitError also if the run has failed or is cancelled."""
        return wait_for(self.url, self.token, run, step, timeout)["results"][step]
