export { WaitError } from "./api.mjs";
export { Rejection, callsTable } from "./calls.mjs";
export { Comanda } from "./comanda.mjs";
export { pgDatabase, prismaDatabase } from "./databases.mjs";

/** @typedef {import("./api.mjs").Run} Run */
/** @typedef {import("./calls.mjs").Call} Call */
/**
 * @template Tx
 * @typedef {import("./databases.mjs").Database<Tx>} Database
 */
