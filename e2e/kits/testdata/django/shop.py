"""The shop with Django, on PostgreSQL or SQLite. ../node/shop.mjs has the same functions and routes."""

import json
import os
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any
from urllib.parse import urlencode, urlsplit
from urllib.request import urlopen
from uuid import uuid4

from comanda import Call, Comanda, Rejection, WaitError
from comanda.django import DjangoDatabase, view
from django.conf import settings
from django.core.management import call_command
from django.core.servers.basehttp import ThreadedWSGIServer, WSGIRequestHandler
from django.core.wsgi import get_wsgi_application
from django.db import DatabaseError, transaction
from django.db.backends.signals import connection_created
from django.http import HttpRequest, JsonResponse
from django.urls import path
from django.views.decorators.csrf import csrf_exempt


def database_settings(address: str) -> dict[str, object]:
    url = urlsplit(address)
    if not url.scheme:
        return {"ENGINE": "django.db.backends.sqlite3", "NAME": address, "OPTIONS": {"timeout": 60}}
    login = {"HOST": url.hostname, "PORT": url.port, "USER": url.username, "PASSWORD": url.password}
    return {"ENGINE": "django.db.backends.postgresql", "NAME": url.path[1:], **login}


settings.configure(
    SECRET_KEY="only for tests",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    USE_TZ=True,
    INSTALLED_APPS=["comanda.django"],
    MIDDLEWARE=["django.middleware.common.CommonMiddleware", "django.middleware.csrf.CsrfViewMiddleware"],
    DATABASES={"default": {**database_settings(os.environ["DATABASE_URL"]), "ATOMIC_REQUESTS": True}},
)
application = get_wsgi_application()
current = threading.local()


def log_statements(connection: Any, **_: object) -> None:
    """Gives SQLite a log like PostgreSQL's."""
    if connection.vendor == "sqlite":
        connection.connection.set_trace_callback(lambda sql: sys.stderr.write(f"app LOG:  statement: {sql[:60]}\n"))


def reach(point: str, note: object, call: Call) -> None:
    """Tells the test where a call is. The test may hold it there, or kill this process."""
    urlopen(os.environ["POINTS_URL"] + "?" + urlencode({"point": point, "note": note, "key": call.key})).close()


class ReportingDatabase(DjangoDatabase):
    @contextmanager
    def transaction(self) -> Iterator[None]:
        current.report = lambda _: None
        with super().transaction():
            yield
            current.report("before the commit")
        current.report("after the commit")


database = ReportingDatabase(timeout=int(os.environ["HUNG_MS"]) / 1000)
comanda = Comanda(database)

VERBS: dict[str, Callable[[Any], bool]] = {
    "add": lambda ticket: comanda.add(ticket["name"], ticket["data"], key=ticket["key"]),
    "start": lambda ticket: comanda.start(ticket["name"], ticket["data"], key=ticket["key"]),
    "signal": lambda ticket: comanda.signal(ticket["run"], ticket["name"], ticket["data"], key=ticket["key"]),
    "cancel": lambda ticket: comanda.cancel(ticket["run"]),
}


def write(key: str, payload: Any) -> list[bool]:
    database.query("INSERT INTO writes VALUES (%s, %s, %s)", [uuid4().hex, key, str(payload["note"])])
    return [VERBS[ticket["verb"]](ticket) for ticket in payload.get("tickets", [])]


def end(payload: Any) -> object:
    match payload.get("end"):
        case "reject":
            raise Rejection("sold out")
        case "throw":
            raise RuntimeError("out of order")
        case "set":
            return {"members": {1}}
        case "nan":
            return {"total": float("nan")}
    return payload.get("value")


def work(payload: Any, call: Call) -> object:
    current.report = lambda point: reach(point, payload["note"], call)
    current.report("before the function")
    if "first" in payload:
        database.query(payload["first"], [])
    write(call.key, payload)
    if "account" in payload:
        sql = "UPDATE accounts SET balance = balance + %s WHERE name = %s RETURNING balance"
        if database.query(sql, [payload["amount"], payload["account"]])[0][0] < 0:
            raise Rejection("not enough")
    current.report("after the write")
    if "last" in payload:
        with suppress(DatabaseError):
            database.query(payload["last"], [])
    return end(payload)


@comanda.external("external")
def external(payload: Any, call: Call) -> object:
    reach("outside", payload["note"], call)
    return end(payload)


@csrf_exempt
def order(request: HttpRequest) -> JsonResponse:
    body = json.loads(request.body)
    added = write("", body)
    end(body)
    return JsonResponse(added, safe=False)


@transaction.non_atomic_requests
@csrf_exempt
def wait(request: HttpRequest) -> JsonResponse:
    body = json.loads(request.body)
    run, step, timeout = body["run"], body["step"], body["ms"] / 1000
    try:
        value = comanda.wait_for_step(run, step, timeout=timeout) if step else comanda.wait_for_run(run, timeout=timeout)["state"]
        return JsonResponse({"value": value})
    except WaitError as error:
        return JsonResponse({"last": error.run["state"] if error.run else "unseen"})
    except RuntimeError as error:
        return JsonResponse({"error": str(error)})


class Server(ThreadedWSGIServer):
    request_queue_size = 128


urlpatterns = [path("comanda", view(comanda)), path("order", order), path("wait", wait)]

for name in os.environ["FUNCTIONS"].split():
    comanda.transactional(name)(work)
if "MIGRATE" in os.environ:
    call_command("migrate", verbosity=0)
connection_created.connect(log_statements)
server = Server(("127.0.0.1", 0), WSGIRequestHandler)
server.set_app(application)
print(server.server_port, flush=True)
server.serve_forever()
