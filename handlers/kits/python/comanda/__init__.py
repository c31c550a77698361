"""Steps of comanda's workflows as functions of a Python application."""

from ._api import Run, WaitError
from ._calls import CALLS_TABLE, Call, Database, Rejection
from ._comanda import Comanda
from ._route import Reply

__all__ = ["CALLS_TABLE", "Call", "Comanda", "Database", "Rejection", "Reply", "Run", "WaitError"]
