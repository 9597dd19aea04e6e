// `npm test` runs this script, which checks corosync.conf and the plugins as node 1 would. Git ignores the key file, so
// in a fresh clone the script uses a temporary key instead.
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const KEYFILE = /(?<=^[ \t]*keyfile:[ \t]*)\S.*/m;

let file = 'corosync.conf';
const text = readFileSync(file, 'utf8');
const keyfile = KEYFILE.exec(text)?.[0].trim();
if (keyfile !== undefined && !existsSync(keyfile)) {
  console.warn(`${keyfile} is missing, and a node needs it. Checking with a throwaway key.`);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-check-'));
  process.once('exit', () => rmSync(folder, { recursive: true }));
  const key = join(folder, 'authkey');
  file = join(folder, file);
  writeFileSync(key, randomBytes(256), { mode: 0o400 });
  writeFileSync(file, text.replace(KEYFILE, key));
}
const args = ['-t', '-c', file, '--node', '1', ...process.argv.slice(2)];
const { status, error } = spawnSync('coteried', args, { stdio: 'inherit' });
if (error) throw error;
process.exitCode = status ?? 1;
