"""Finds the comanda program."""

import os
from importlib import metadata
from pathlib import Path


def program_path() -> str:
    """Return COMANDA_PROGRAM if it is set, or else the path of the program that the wheel has installed."""
    if named := os.environ.get("COMANDA_PROGRAM"):
        return named

    name = "comanda.exe" if os.name == "nt" else "comanda"
    site = Path(__file__).parent.parent
    candidates = [site / "bin" / name]  # pip install --target moves it here, and records another path
    for wheel in metadata.distributions(name="comanda", path=[str(site)]):
        candidates += [Path(file.locate()) for file in wheel.files or [] if file.name == name]
    for path in candidates:
        if path.is_file():
            return str(path.resolve())

    raise FileNotFoundError(
        'the comanda program is not installed: run "pip install --no-index --find-links DIR comanda", '
        "where DIR has the release's wheel for this platform, or set COMANDA_PROGRAM to the program's path"
    )
