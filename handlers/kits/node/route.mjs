// The route at which comanda calls the application's functions.
import { parse, stringify } from "./json.mjs";
import { readSecrets, signatureFault } from "./signature.mjs";

/** @typedef {import("./calls.mjs").Call} Call */
/** @typedef {import("./calls.mjs").Row} Row */
/** @typedef {{ status: number, headers: Record<string, string>, body: string }} Reply */

/**
 * @typedef {object} Route
 * @property {string | undefined} secret
 * @property {Map<string, (call: Call, payload: any) => Promise<Row>>} functions
 * @property {(call: Call) => Promise<Row>} lookUp
 * @property {(error: unknown, call?: Call) => void} onError
 */

/** @typedef {{ method: string, header: (name: string) => string, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array> }} Incoming */

const mostBodyBytes = 4 * 1024 * 1024;
const json = { "Content-Type": "application/json" };

/** @type {(status: number, outcome: string, body: string | null) => Reply} */
const marked = (status, outcome, body) => ({ status, headers: { ...json, "Comanda-Outcome": outcome }, body: body ?? "{}" });

/** @type {(status: number, error: string) => Reply} */
const failure = (status, error) => ({ status, headers: json, body: stringify({ error }) });

/**
 * Never rejects.
 * @param {Route} route
 * @param {Incoming} request
 * @returns {Promise<Reply>}
 */
export async function respond(route, { method, header, chunks }) {
  if (method !== "POST") {
    return failure(405, "this is comanda's route, which takes only a POST");
  }
  /** @type {Call | undefined} */
  let call;
  let isSigned = false;
  try {
    const secrets = readSecrets(route.secret);
    const body = await readBody(chunks);
    if (!body) {
      return failure(413, "the body is over 4 MiB");
    }
    const fault = signatureFault(secrets, header, body);
    if (fault) {
      return failure(401, fault);
    }
    isSigned = true;

    const message = parse(body.toString());
    call = { name: message.function, key: message.key, aggregateId: message.aggregate_id, signedAt: Number(header("webhook-timestamp")) };
    return await dispatch(route, message.action, call, message.payload);
  } catch (error) {
    route.onError(error, call);
    // Anybody may have sent a request whose signature was not checked.
    const reason = error instanceof Error ? error.message.trim().slice(-1000) : "the function has thrown something that is no Error";
    return failure(500, isSigned ? reason : "the request could not be checked: see the application's log");
  }
}

/**
 * @param {Route} route
 * @param {unknown} action
 * @param {Call} call
 * @param {unknown} payload
 */
async function dispatch(route, action, call, payload) {
  if (action === "list") {
    return marked(200, "listed", stringify({ functions: [...route.functions.keys()].sort() }));
  }
  const hasNames = typeof call.name === "string" && typeof call.key === "string" && call.key !== "";
  if (hasNames && action === "lookup") {
    const { state, response } = await route.lookUp(call);
    return marked(200, state === "started" ? "unclear" : state, response);
  }
  if (!hasNames || action !== "call") {
    return failure(400, "the kit does not know this request: list the effect in the table [app]");
  }

  const run = route.functions.get(call.name);
  if (!run) {
    return failure(425, `the application has no function ${call.name}`);
  }
  const { state, response } = await run(call, payload);
  if (state === "absent") {
    return failure(503, "this request was signed before a lookup that found no outcome");
  }
  if (state === "started") {
    return failure(500, "this key was begun outside a transaction, and has no outcome: see what the function did");
  }
  return marked(state === "done" ? 200 : 422, state, response);
}

/**
 * Returns undefined for a body that is too long.
 * @param {Incoming["chunks"]} chunks
 */
async function readBody(chunks) {
  const parts = [];
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (size > mostBodyBytes) {
      return undefined;
    }
    parts.push(chunk);
  }
  return Buffer.concat(parts);
}

/**
 * The body of a request of node:http. express.json() leaves it unread, since its type is not application/json.
 * @param {import("node:http").IncomingMessage & { body?: unknown }} request
 */
export async function* chunksOf(request) {
  if (Buffer.isBuffer(request.body) || typeof request.body === "string") {
    yield Buffer.from(request.body);
  } else if (!request.readableEnded) {
    yield* request.iterator({ destroyOnReturn: false });
  } else {
    throw new Error("a middleware has parsed the body, so its signature can't be checked: add comanda's route before that middleware");
  }
}
