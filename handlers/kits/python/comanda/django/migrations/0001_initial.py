from typing import Any

from django.db import migrations

from comanda import CALLS_TABLE

# On PostgreSQL, comanda makes its own table comanda.outbox.
SQLITE_OUTBOX = """CREATE TABLE IF NOT EXISTS comanda_outbox (
  id              INTEGER PRIMARY KEY AUTOINCREMENT,
  aggregate_id    TEXT NOT NULL,
  effect_type     TEXT NOT NULL,
  payload         TEXT NOT NULL,
  idempotency_key TEXT NOT NULL UNIQUE,
  not_before      INTEGER,
  traceparent     TEXT
)"""


def create_tables(_: object, schema_editor: Any) -> None:
    schema_editor.execute(CALLS_TABLE)
    if schema_editor.connection.vendor == "sqlite":
        schema_editor.execute(SQLITE_OUTBOX)


class Migration(migrations.Migration):
    """It has no way back, since a function would write again without its row."""

    initial = True
    operations = (migrations.RunPython(create_tables),)
