import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { homedir, hostname, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

/** Files by their relative paths, with a character for each byte. */
export type Files = Record<string, string>;

/** LevelDB's lock and diagnostic log are no part of a store, and the log names paths. A partial backup is about to be renamed. */
const SKIPPED = /\/(LOCK|LOG|LOG\.old)$|\.partial$/;

export function readFolder(folder: string): Files {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => !SKIPPED.test(path) && statSync(join(folder, path)).isFile())
    .sort();
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(folder, path), 'latin1')]));
}

export function writeFolder(folder: string, files: Files): void {
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes, 'latin1');
  }
}

export function writeArchive(file: string, files: Files): void {
  writeFileSync(file, gzipSync(JSON.stringify(files), { level: 9 }));
}

export function readArchive(file: string): Files {
  return JSON.parse(gunzipSync(readFileSync(file)).toString()) as Files;
}

export function refuseTracesOfMachine(all: Files, checkout: string): void {
  const traces = [`${checkout}/`, `${tmpdir()}/`, `${homedir()}/`, `"${hostname()}"`];
  for (const [path, bytes] of Object.entries(all))
    for (const trace of traces) if (bytes.includes(trace)) throw new Error(`${path} contains ${trace}`);
}
