// Waiting for a run by comanda's API.
import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "./json.mjs";

/**
 * A run as the API gives it, which has further members.
 * @typedef {object} Run
 * @property {number} id
 * @property {string} idempotency_key
 * @property {"running" | "rolling_back" | "completed" | "failed" | "rolled_back" | "cancelled"} state
 * @property {string} summary
 * @property {string} waits_for Why it needs an operator, or "".
 * @property {string} failed_step
 * @property {any} [output]
 * @property {{ cause: string, status?: number, message?: string }} [error]
 * @property {Record<string, any>} results
 */

/** @typedef {{ items: Run[], has_step_result?: boolean, detail?: string, pruned?: object }} Page */

/** A wait has ended without what it waited for. The run may still go on. */
export class WaitError extends Error {
  name = "WaitError";

  /**
   * @param {string} message
   * @param {Run} [run] As it was last seen.
   */
  constructor(message, run) {
    super(message);
    this.run = run;
  }
}

const pauseMs = 100;
const longestPollMs = 30_000;
const responseMs = 5_000;

/** @type {(run: Run) => boolean} */
const hasEnded = (run) => run.state !== "running" && run.state !== "rolling_back";

/**
 * Returns the run once it has ended, or once a step has its result. It asks again while comanda restarts.
 * @param {{ url: string | undefined, token: string | undefined }} server
 * @param {string} key
 * @param {string | undefined} step
 * @param {number} timeoutMs
 * @returns {Promise<Run>}
 */
export async function waitFor({ url, token }, key, step, timeoutMs) {
  if (!url) {
    throw new Error("the application does not know comanda's address: set COMANDA_URL");
  }
  if (!(timeoutMs >= 0)) {
    throw new TypeError("timeoutMs must be a number of milliseconds");
  }
  const deadline = performance.now() + timeoutMs;
  /** @type {Run | undefined} */
  let run;
  for (;;) {
    const waitMs = Math.ceil(Math.min(Math.max(deadline - performance.now(), 0), longestPollMs));
    const awaitsStep = step && run?.state !== "rolling_back"; // a run has its error only at its end
    const query = new URLSearchParams({ key, wait: `${waitMs}ms`, ...(awaitsStep && { step }) });
    const page = await getPage(new URL(`${url.replace(/\/$/, "")}/api/runs?${query}`), token, waitMs + responseMs);
    run = page.items[0] ?? run;
    if (run && (step ? page.has_step_result : hasEnded(run))) {
      return run;
    }

    const isOver = performance.now() >= deadline;
    if (run?.waits_for || (run && hasEnded(run)) || page.pruned || isOver) {
      const what = step ? `the step ${step} of ${key} has no result` : `the run ${key} has not ended`;
      throw new WaitError(`${what}: ${page.detail ?? run?.summary}${run?.error?.message ? ` (${run.error.message})` : ""}`, run);
    }
    await sleep(pauseMs);
  }
}

/**
 * An outage gives a page without items.
 * @param {URL} url
 * @param {string | undefined} token
 * @param {number} timeoutMs
 * @returns {Promise<Page>}
 */
async function getPage(url, token, timeoutMs) {
  const headers = new Headers(token ? { Authorization: `Bearer ${token}` } : {});
  let response;
  let text;
  try {
    response = await fetch(url, { headers, redirect: "manual", signal: AbortSignal.timeout(timeoutMs) });
    text = await response.text();
  } catch (error) {
    const { cause, message } = /** @type {Error} */ (error);
    return { items: [], detail: `comanda can't be reached (${cause ?? message})` };
  }
  if (response.ok) {
    return parse(text);
  }
  const detail = `comanda has responded with ${response.status}: ${text.trim().slice(0, 500)}`;
  if (response.status >= 500 || response.status === 429) {
    return { items: [], detail };
  }
  throw new Error(response.status === 401 ? `set COMANDA_TOKEN to a token of \`comanda token add\`, since ${detail}` : detail);
}
