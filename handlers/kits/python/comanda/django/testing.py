"""A test case that runs Django's live server beside `comanda dev`."""

from collections.abc import Mapping
from typing import ClassVar
from urllib.parse import quote, urlencode

from django.db import connections
from django.test import LiveServerTestCase

from .. import Comanda
from ..testing import Dev
from . import DjangoDatabase


class ComandaTestCase(LiveServerTestCase):
    """Set `comanda` to your instance. Each test has a new server as `self.dev`."""

    comanda: ClassVar[Comanda]
    route = "/comanda"
    config = "comanda.toml"
    responses: ClassVar[Mapping[str, object]] = {}

    host = "127.0.0.1"

    def setUp(self) -> None:
        super().setUp()
        database = self.comanda.database
        if not isinstance(database, DjangoDatabase):
            raise TypeError("ComandaTestCase needs a Comanda with a DjangoDatabase")
        address = _address(database)
        if not database.is_postgresql:  # Django empties only the tables of models, and tests repeat their keys
            database.query(f"DELETE FROM {database.outbox}", [])
        route = self.live_server_url + self.route
        self.dev = Dev(self.comanda, route=route, database=address, config=self.config, responses=self.responses)
        self.addCleanup(self.dev.stop)


def _address(database: DjangoDatabase) -> str:
    connection = connections[database.using]
    settings = connection.settings_dict
    if database.is_postgresql:
        parameters = {name.lower(): settings[name] for name in ("HOST", "PORT", "USER", "PASSWORD")}
        parameters |= {name: value for name, value in settings["OPTIONS"].items() if name.startswith("ssl") or name == "passfile"}
        query = urlencode({name: value for name, value in parameters.items() if value}, quote_via=quote)
        return f"postgres:///{quote(settings['NAME'])}?{query}"
    if connection.is_in_memory_db():
        setting = f'DATABASES["{database.using}"]["TEST"]["NAME"]'
        raise RuntimeError(f"comanda can't read a database in memory: set {setting} to a file")
    return str(settings["NAME"])
