"""The kit for Django, on PostgreSQL or SQLite. Add "comanda.django" to INSTALLED_APPS for its migration."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from django.db import DEFAULT_DB_ALIAS, connections, transaction
from django.http import HttpRequest, HttpResponse
from django.views.decorators.csrf import csrf_exempt

from .. import Comanda

# A function may choose its tenant by SET LOCAL ROLE or SET LOCAL search_path. The kit stores the outcome with the values from
# before, and then puts the function's back, for its deferred triggers. The two that are not in force wait in variables.
_KEEP_IDENTITY = """set_config('comanda.role', current_setting('role'), true),
  set_config('comanda.search_path', '=' || current_setting('search_path'), true)"""
_KEPT_ROLE = "coalesce(nullif(current_setting('comanda.role'), ''), current_setting('role'))"
_KEPT_PATH = "coalesce(substr(nullif(current_setting('comanda.search_path'), ''), 2), current_setting('search_path'))"
_SWAP_IDENTITY = f"""SELECT set_config('role', kept_role, true), set_config('search_path', kept_path, true)
  FROM (SELECT {_KEPT_ROLE} AS kept_role, {_KEPT_PATH} AS kept_path, {_KEEP_IDENTITY} OFFSET 0) AS kept"""
_AND_RESTORE_IDENTITY = f", set_config('role', {_KEPT_ROLE}, true), set_config('search_path', {_KEPT_PATH}, true)"
# With the timeout, PostgreSQL frees the key even if this process is frozen or cut off.
_SET_UP = f"SELECT set_config('idle_in_transaction_session_timeout', %s, true), {_KEEP_IDENTITY}"


class DjangoDatabase:
    """One of Django's databases. On PostgreSQL, a transaction counts as hung once it has been idle for `timeout` seconds."""

    def __init__(self, using: str = DEFAULT_DB_ALIAS, *, outbox: str | None = None, timeout: float = 60) -> None:
        self.using = using
        self._outbox = outbox
        self._timeout = timeout

    @property
    def is_postgresql(self) -> bool:
        return bool(connections[self.using].vendor == "postgresql")

    @property
    def outbox(self) -> str:
        return self._outbox or ("comanda.outbox" if self.is_postgresql else "comanda_outbox")

    @contextmanager
    def transaction(self) -> Iterator[None]:
        with transaction.atomic(using=self.using, durable=True):
            if self.is_postgresql:
                self.query(_SET_UP, [str(round(self._timeout * 1000))])
            yield

    def query(self, sql: str, values: Sequence[object]) -> Sequence[Sequence[Any]]:
        with connections[self.using].cursor() as cursor:
            cursor.execute(sql, values)
            return list(cursor.fetchall()) if cursor.description else []

    def query_as_pool(self, sql: str, values: Sequence[object]) -> Sequence[Sequence[Any]]:
        """Is query with the role and the search path with which the transaction began. It extends the statement's RETURNING."""
        if not self.is_postgresql:
            return self.query(sql, values)
        self.query(_SWAP_IDENTITY, [])
        return self.query(sql + _AND_RESTORE_IDENTITY, values)


def view(comanda: Comanda) -> Callable[[HttpRequest], HttpResponse]:
    """The route. Its signature stands in for a CSRF token and a login, and it makes its own transactions."""

    def respond(request: HttpRequest) -> HttpResponse:
        # Unlike request.body, read() has the kit's own limit. It also works after a middleware has read request.body.
        status, headers, body = comanda.respond(request.method, request.headers.get, request.read)
        return HttpResponse(body, status=status, headers=headers)

    exempt = csrf_exempt(respond)
    exempt.login_required = False
    for alias in connections:
        transaction.non_atomic_requests(using=alias)(exempt)
    route: Callable[[HttpRequest], HttpResponse] = exempt
    return route
