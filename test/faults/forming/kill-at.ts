/** For `node --import`: kills the process at the first step whose description matches $KILL_AT. */
import childProcess from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';

const wanted = new RegExp(process.env['KILL_AT']!);

function reach(step: string): void {
  if (wanted.test(step)) process.kill(process.pid, 'SIGKILL');
}

function watch(owner: object, name: string): void {
  const original = Reflect.get(owner, name) as (...args: unknown[]) => unknown;
  Reflect.set(owner, name, function (this: unknown, ...args: unknown[]): unknown {
    const step = `${name} ${args
      .slice(0, 2)
      .filter((arg) => typeof arg !== 'function')
      .join(' ')}`;
    reach(`before ${step}`);
    const result = original.apply(this, args);
    reach(`after ${step}`);
    return result;
  });
}

const { rename } = fs.promises;
fs.promises.rename = (from, to) => rename(from, to).then(() => reach(`after rename to ${String(to)}`));
watch(fs, 'renameSync');
watch(childProcess, 'execFile');
watch(Socket.prototype, 'write');
syncBuiltinESMExports();
