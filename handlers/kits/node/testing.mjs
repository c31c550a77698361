// A test fixture that starts `comanda dev` for an application's functions.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { programPath } from "./program.mjs";

/** @typedef {"waiting_run" | "dead_letter" | "untaken_signal" | "failing_ticket" | "missing_function"} ProblemKind */
/** @typedef {{ kind: ProblemKind, key: string, detail: string }} Problem */
/** @typedef {{ expect?: ProblemKind[] }} Expectation The kinds of problems that must be there. Any other fails the test. */

/**
 * @typedef {object} Dev
 * @property {string} url comanda's address, with the console, the API and the fake Stripe.
 * @property {(expectation?: Expectation) => Promise<Problem[]>} drain Does all work that is due.
 * @property {(by: string, expectation?: Expectation) => Promise<Problem[]>} advance Moves the clock, as by "30m", and does the work on the way.
 * @property {() => Promise<void>} reset Forgets all tickets and runs, and sets the clock back.
 * @property {() => Promise<void>} stop
 */

/**
 * Serves the functions on a free port, and starts `comanda dev` with a secret of its own.
 * @param {import("./comanda.mjs").Comanda<any>} comanda It talks to that server until the stop.
 * @param {object} options
 * @param {string} options.database The URL of the test's PostgreSQL database, or the path of its SQLite file.
 * @param {string} [options.config] The settings file.
 * @param {Record<string, unknown>} [options.responses] Response bodies for effects that are not sent, by their names.
 * @returns {Promise<Dev>}
 */
export async function startDev(comanda, { database, config = "comanda.toml", responses }) {
  if (!database) {
    throw new TypeError("startDev needs the test's database");
  }
  const program = programPath();
  const server = createServer(comanda.listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  const flags = ["--addr", "127.0.0.1:0", "--config", config, "--app-db", database, "--app-url", `http://127.0.0.1:${port}/`];
  if (responses) {
    flags.push("--responses", JSON.stringify(responses));
  }
  // It ends with its standard input, so it outlives no test.
  const child = spawn(program, ["dev", "--until-stdin-closes", ...flags]);
  let log = "";
  child.stderr.on("data", (text) => (log = (log + text).slice(-4000)));
  child.on("error", (error) => (log += error.message));
  const ended = new Promise((resolve) => child.on("close", resolve));

  const before = { url: comanda.url, secret: comanda.secret, token: comanda.token };
  const stop = async () => {
    child.stdin.destroy();
    await ended;
    server.close();
    server.closeAllConnections();
    Object.assign(comanda, before);
  };
  const line = await Promise.race([once(createInterface(child.stdout), "line").then(String), ended.then(() => "")]);
  if (!line) {
    await stop();
    throw new Error(`comanda dev has not started:\n${log}`);
  }
  const { url, secret } = JSON.parse(line);
  Object.assign(comanda, { url, secret, token: undefined });

  /** @type {(path: string, expectation?: Expectation) => Promise<Problem[]>} */
  const control = async (path, { expect = [] } = {}) => {
    const response = await fetch(url + path, { method: "POST" });
    const reply = /** @type {{ problems?: Problem[], detail?: string, settings_error?: string }} */ (await response.json());
    if (!response.ok || reply.settings_error) {
      throw new Error(`comanda dev: ${reply.detail ?? reply.settings_error}`);
    }
    const problems = reply.problems ?? [];
    const faults = [
      ...problems.filter(({ kind }) => !expect.includes(kind)).map(({ kind, key, detail }) => `${kind} ${key}: ${detail}`),
      ...expect.filter((kind) => !problems.some((problem) => problem.kind === kind)).map((kind) => `the expected ${kind} is not there`),
    ];
    if (faults.length > 0) {
      throw new Error(faults.join("\n"));
    }
    return problems;
  };
  return {
    url,
    drain: (expectation) => control("/dev/drain", expectation),
    advance: (by, expectation) => control(`/dev/advance?by=${encodeURIComponent(by)}`, expectation),
    reset: async () => void (await control("/dev/reset")),
    stop,
  };
}
