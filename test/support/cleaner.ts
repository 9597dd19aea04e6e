/** `cleaner.js PID` removes the namespaces and folders of that process when it has ended, which closes the standard input. */
import { spawnSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { removeNamespacesOf } from './namespaces.js';

const folders = new Set<string>();
for await (const line of createInterface(process.stdin)) {
  if (line.startsWith('+')) folders.add(line.slice(1));
  else folders.delete(line.slice(1));
}
await removeNamespacesOf((pid) => pid === Number(process.argv[2]));
// Some of them are mount points.
for (const folder of folders) if (existsSync(folder)) spawnSync('umount', ['--lazy', folder]);
// A daemon that is being killed may still write.
for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
