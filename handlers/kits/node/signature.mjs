// comanda signs its requests by Standard Webhooks.
import { createHmac, timingSafeEqual } from "node:crypto";

const toleranceSeconds = 300;
const leastSecretBytes = 24;

/**
 * @param {string | undefined} text One secret, or several with white space between them.
 * @returns {Buffer[]}
 */
export function readSecrets(text) {
  const secrets = (text?.match(/\S+/g) ?? []).map((secret) => Buffer.from(secret.replace(/^whsec_/, ""), "base64"));
  if (secrets.length === 0 || secrets.some((secret) => secret.length < leastSecretBytes)) {
    throw new Error("the application has no valid secret: set COMANDA_APP_SECRET to the output of `openssl rand -base64 32`");
  }
  return secrets;
}

/**
 * Returns why a request is not comanda's, or "" if it is.
 * @param {Buffer[]} secrets
 * @param {(name: string) => string} header
 * @param {Buffer} body
 */
export function signatureFault(secrets, header, body) {
  const signedAt = header("webhook-timestamp");
  const given = header("webhook-signature").split(" ").map((signature) => Buffer.from(signature));
  const isSigned = secrets.some((secret) => {
    const digest = createHmac("sha256", secret).update(`${header("webhook-id")}.${signedAt}.`).update(body).digest("base64");
    const right = Buffer.from(`v1,${digest}`);
    return given.some((signature) => signature.length === right.length && timingSafeEqual(signature, right));
  });
  if (!isSigned) {
    return "the signature is wrong: give comanda and the application the same secret";
  }
  const isRecent = Math.abs(Date.now() / 1000 - Number(signedAt)) <= toleranceSeconds;
  return isRecent ? "" : "the signature's time is over five minutes from the application's: check both clocks";
}
