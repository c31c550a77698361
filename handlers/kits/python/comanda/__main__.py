"""Runs the comanda program, as `python -m comanda`."""

import os
import subprocess
import sys

from .program import program_path

if __name__ == "__main__":
    try:
        command = [program_path(), *sys.argv[1:]]
        if os.name == "nt":  # its exec would not wait for the program
            sys.exit(subprocess.call(command))
        os.execvp(command[0], command)
    except OSError as error:
        sys.exit(f"comanda: {error}")
