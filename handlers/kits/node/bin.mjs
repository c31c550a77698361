#!/usr/bin/env node
// Runs the comanda program, passes signals on to it, and ends as it does.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { isatty } from "node:tty";

import { programPath } from "./program.mjs";

try {
  for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
    // A terminal sends Ctrl-C to the program too, and a second signal would cut its shutdown short.
    const isFromTerminal = process.platform === "win32" || (signal === "SIGINT" && isatty(0));
    process.on(signal, () => isFromTerminal || program.kill(signal));
  }
  const program = spawn(programPath(), process.argv.slice(2), { stdio: "inherit" });
  const [code, signal] = /** @type {[number | null, NodeJS.Signals]} */ (await once(program, "exit"));
  process.exitCode = code ?? 128 + constants.signals[signal];
} catch (error) {
  console.error(`comanda: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
