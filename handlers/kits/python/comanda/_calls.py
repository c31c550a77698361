"""The table comanda_calls, by which a function writes once. The manual's reference-kits.md has the protocol."""

from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

from ._json import stringify

CALLS_TABLE = """CREATE TABLE comanda_calls (
  key       text PRIMARY KEY,
  name      text NOT NULL,
  state     text NOT NULL,
  response  text,
  signed_at bigint NOT NULL
)"""


class Rejection(Exception):
    """A function raises it to say no for good. Its writes are rolled back, and its step fails."""


@dataclass(frozen=True)
class Call:
    """One request of comanda. Each repeat has the same key. signed_at is in Unix seconds, by comanda's clock."""

    name: str
    key: str
    aggregate_id: str
    signed_at: int


class Database(Protocol):
    """The kit's whole use of a database. Both methods use the connection of the calling thread."""

    @property
    def outbox(self) -> str:
        """The table that takes tickets."""

    def transaction(self) -> AbstractContextManager[object]:
        """Commits at its end, and rolls back at an exception. It is never part of another transaction."""

    def query(self, sql: str, values: Sequence[object]) -> Sequence[Sequence[Any]]:
        """Returns a statement's rows. Its placeholders are %s."""


class Row(NamedTuple):
    state: str  # absent, started, done or rejected
    response: str | None


_MOST_RESULT_BYTES = 64 * 1024

# A row that is absent is a fence. Both INSERTs wait for a transaction that holds the key.
_START = """INSERT INTO comanda_calls AS c (key, name, state, signed_at) VALUES (%s, %s, 'started', %s)
  ON CONFLICT (key) DO UPDATE SET state = 'started', signed_at = excluded.signed_at
  WHERE c.state = 'absent' AND c.signed_at <= excluded.signed_at RETURNING key"""
_FENCE = """INSERT INTO comanda_calls AS c (key, name, state, signed_at) VALUES (%s, %s, 'absent', %s)
  ON CONFLICT (key) DO UPDATE SET signed_at = CASE WHEN c.state = 'absent' AND c.signed_at < excluded.signed_at
  THEN excluded.signed_at ELSE c.signed_at END RETURNING state, response"""
_FINISH = "UPDATE comanda_calls SET state = %s, response = %s WHERE key = %s AND state = 'started' RETURNING state, response"
_READ = "SELECT state, response FROM comanda_calls WHERE key = %s"


def run_in_transaction(database: Database, call: Call, work: Callable[[], object]) -> Row:
    """Commits a function's writes with its outcome. A rejection is stored after the rollback, unless a repeat has come first."""
    try:
        return _once(database, call, lambda: _done(work()))
    except Rejection as error:
        rejection = _rejected(error)
    return _once(database, call, lambda: rejection)


def run_outside(database: Database, call: Call, work: Callable[[], object]) -> Row:
    """Commits a row, and then runs a function unless that row has an outcome. Of two runs, the first outcome counts."""
    with database.transaction():
        earlier = _start(database, call)
    if earlier and earlier.state != "started":
        return earlier
    try:
        outcome = _done(work())
    except Rejection as error:
        outcome = _rejected(error)
    with database.transaction():
        return _finish(database, call, outcome) or _read(database, call)


def look_up(database: Database, call: Call) -> Row:
    """Returns a key's row, which is a fence if the key has had no effect."""
    with database.transaction():
        return Row(*database.query(_FENCE, [call.key, call.name, call.signed_at])[0])


def _once(database: Database, call: Call, decide: Callable[[], Row]) -> Row:
    with database.transaction():
        row = _start(database, call) or _finish(database, call, decide())
        if not row:
            # What the function wrote after its ROLLBACK is committed. So is this row, which keeps it from running again.
            _start(database, call)
            raise RuntimeError("the function has ended its own transaction: leave COMMIT and ROLLBACK to the kit")
        return row


def _start(database: Database, call: Call) -> Row | None:
    """Takes the key, or returns the row that has it."""
    return None if database.query(_START, [call.key, call.name, call.signed_at]) else _read(database, call)


def _finish(database: Database, call: Call, outcome: Row) -> Row | None:
    query = getattr(database, "query_as_pool", database.query)  # that method is optional
    rows = query(_FINISH, [*outcome, call.key])
    return Row(*rows[0][:2]) if rows else None


def _read(database: Database, call: Call) -> Row:
    return Row(*database.query(_READ, [call.key])[0])


def _done(value: object) -> Row:
    response = stringify(value)
    if len(response.encode()) > _MOST_RESULT_BYTES:
        raise ValueError("the result is over 64 KiB: return less, such as an id")
    return Row("done", response)


def _rejected(error: Rejection) -> Row:
    return Row("rejected", stringify({"error": str(error)[:1000] or "rejected"}))
