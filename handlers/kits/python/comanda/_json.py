"""JSON that changes no number: a fraction is a Decimal."""

import json
import re
from datetime import date, time
from decimal import Decimal
from typing import Any
from uuid import UUID, uuid4

# It begins a string that stands in for a Decimal. No text of a user has it.
_DECIMAL_MARK = uuid4().hex
_MARKED_DECIMAL = re.compile(f'"{_DECIMAL_MARK}([^"]+)"')


def parse(text: str | bytes) -> Any:
    return json.loads(text, parse_float=Decimal)


def stringify(value: object) -> str:
    text = json.dumps(value, default=_as_text, allow_nan=False, ensure_ascii=False, separators=(",", ":"))
    text.encode()  # it refuses half of a surrogate pair
    return _MARKED_DECIMAL.sub(r"\1", text)


def _as_text(value: object) -> str:
    if isinstance(value, Decimal) and value.is_finite():
        return _DECIMAL_MARK + str(value)
    if isinstance(value, (date, time)):
        return value.isoformat()
    if isinstance(value, UUID):
        return str(value)
    raise TypeError(f"a {type(value).__name__} is no JSON")
