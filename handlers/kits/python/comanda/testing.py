"""A test fixture that starts `comanda dev` for an application's functions."""

import json
import subprocess
import tempfile
from collections.abc import Collection, Mapping
from typing import Literal, TypedDict
from urllib.parse import quote

from ._api import request
from ._comanda import Comanda
from .program import program_path

ProblemKind = Literal["waiting_run", "dead_letter", "untaken_signal", "failing_ticket", "missing_function"]


class Problem(TypedDict):
    kind: ProblemKind
    key: str
    detail: str


class Dev:
    """Starts `comanda dev` with a secret of its own. `comanda` talks to that server until the stop.

    `route` is the URL at which the test serves the functions. `database` is the URL of its PostgreSQL database, or the path of
    its SQLite file. `responses` has response bodies for effects that are not sent, by their names.
    """

    def __init__(
        self,
        comanda: Comanda,
        *,
        route: str,
        database: str,
        config: str = "comanda.toml",
        responses: Mapping[str, object] | None = None,
    ) -> None:
        flags = ["--addr", "127.0.0.1:0", "--config", config, "--app-db", database, "--app-url", route]
        if responses:
            flags += ["--responses", json.dumps(responses)]
        self._comanda = comanda
        self._is_sqlite = not database.startswith(("postgres://", "postgresql://"))
        self._before = (comanda.url, comanda.secret, comanda.token)
        with tempfile.TemporaryFile() as log:
            # It ends with its standard input, so it outlives no test.
            command = [program_path(), "dev", "--until-stdin-closes", *flags]
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
            line = self._process.stdout and self._process.stdout.readline()
            if not line:
                self.stop()
                log.seek(0)
                raise RuntimeError("comanda dev has not started:\n" + log.read().decode(errors="replace"))
        ready = json.loads(line)
        self.url: str = ready["url"]  # with the console, the API and the fake Stripe
        comanda.url, comanda.secret, comanda.token = self.url, ready["secret"], None

    def drain(self, *, expect: Collection[ProblemKind] = ()) -> list[Problem]:
        """Does all work that is due. `expect` has the kinds of problems that must be there, and any other fails the test."""
        return self._control("/dev/drain", expect)

    def advance(self, by: str, *, expect: Collection[ProblemKind] = ()) -> list[Problem]:
        """Moves the clock, as by "30m", and does the work on the way."""
        return self._control("/dev/advance?by=" + quote(by), expect)

    def reset(self) -> None:
        """Forgets all tickets and runs, and sets the clock back."""
        if self._is_sqlite:  # comanda writes nothing into that file, and its rows would keep their keys taken
            with self._comanda.database.transaction():
                self._comanda.database.query(f"DELETE FROM {self._comanda.database.outbox}", [])
        self._control("/dev/reset", ())

    def stop(self) -> None:
        if self._process.returncode is None:
            self._process.communicate()
        self._comanda.url, self._comanda.secret, self._comanda.token = self._before

    def __enter__(self) -> "Dev":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _control(self, path: str, expect: Collection[ProblemKind]) -> list[Problem]:
        status, body = request("POST", self.url, path, {}, None)
        reply = json.loads(body)
        if status != 200 or reply.get("settings_error"):
            raise RuntimeError(f"comanda dev: {reply.get('detail') or reply['settings_error']}")
        problems: list[Problem] = reply.get("problems", [])
        faults = [f"{p['kind']} {p['key']}: {p['detail']}" for p in problems if p["kind"] not in expect]
        faults += [f"the expected {kind} is not there" for kind in expect if all(p["kind"] != kind for p in problems)]
        if faults:
            raise AssertionError("\n".join(faults))
        return problems
