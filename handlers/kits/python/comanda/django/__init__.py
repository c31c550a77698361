"""The kit for Django, on PostgreSQL or SQLite. Add "comanda.django" to INSTALLED_APPS for its migration."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from django.db import DEFAULT_DB_ALIAS, connections, transaction
from django.http import HttpRequest, HttpResponse
from django.views.decorators.csrf import csrf_exempt

from .. import Comanda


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
            if self.is_postgresql:  # it then frees the key even if this process is frozen or cut off
                self.query(f"SET LOCAL idle_in_transaction_session_timeout = {round(self._timeout * 1000)}", [])
            yield

    def query(self, sql: str, values: Sequence[object]) -> Sequence[Sequence[Any]]:
        with connections[self.using].cursor() as cursor:
            cursor.execute(sql, values)
            return list(cursor.fetchall()) if cursor.description else []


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
