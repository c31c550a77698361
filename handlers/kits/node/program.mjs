import { createRequire } from "node:module";
import { dirname, join } from "node:path";

const require = createRequire(import.meta.url);

/** @type {(manifest: string) => string | undefined} */
const versionIn = (manifest) => require(manifest).version;

/**
 * Returns the path of the comanda program: COMANDA_PROGRAM if it is set, or else the program of this platform's package.
 * @returns {string}
 */
export function programPath() {
  if (process.env.COMANDA_PROGRAM) {
    return process.env.COMANDA_PROGRAM;
  }
  const name = `comanda-${process.platform}-${process.arch}`;
  const version = versionIn("./package.json") ?? "VERSION"; // only a packed kit has one
  // It names the file, since a package of that name in a registry may be a stranger's.
  const advice = `run "npm install ./${name}-${version}.tgz" with that file of the release, or set COMANDA_PROGRAM to the program's path`;

  let manifest;
  try {
    manifest = require.resolve(`${name}/package.json`);
  } catch (cause) {
    throw new Error(`the comanda program is not installed: ${advice}`, { cause });
  }
  const installed = versionIn(manifest);
  if (installed !== version) {
    throw new Error(`the comanda kit is ${version}, and its program is ${installed}: ${advice}`);
  }
  return join(dirname(manifest), process.platform === "win32" ? "comanda.exe" : "comanda");
}
