/** `ROOT STEP FAULT ENTRY...` commits and settles a change, with a fault before that operation on files. */
import child from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { commit, settle, WORK } from '../../dist/install/commit.js';

const [root, step, fault, ...entries] = process.argv.slice(2) as [string, string, string, ...string[]];
let steps = 0;

// The exchanges are native. A symlink or an lstat comes between any two of them.
for (const name of ['symlinkSync', 'renameSync', 'writeFileSync', 'rmSync', 'lstatSync'] as const) {
  const original = fs[name] as (...args: unknown[]) => unknown;
  Reflect.set(fs, name, (...args: unknown[]) => {
    const isStep = name !== 'lstatSync' || String(args[0]).includes('deleting-');
    if (isStep && ++steps === Number(step)) {
      if (fault === 'SIGKILL') process.kill(process.pid, fault);
      throw Object.assign(new Error(fault), { code: fault });
    }
    return original(...args);
  });
}
// To flush the machine's disk at each step would only cost time.
Reflect.set(child, 'spawnSync', () => ({ status: 0 }));
syncBuiltinESMExports();

try {
  commit(root, join(root, WORK, 'staged'), entries);
} finally {
  settle(root);
}
