/** For `node --import`: kills the daemon at the first operation on a file that matches the pattern in the file $KILL_AT. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import promises from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';

const order = process.env['KILL_AT']!;

function reach(step: string): void {
  if (!existsSync(order) || !new RegExp(readFileSync(order, 'utf8')).test(step)) return;
  rmSync(order);
  process.kill(process.pid, 'SIGKILL');
}

for (const name of ['open', 'rename'] as const) {
  const original = promises[name] as (...args: unknown[]) => Promise<unknown>;
  Reflect.set(promises, name, async (...args: unknown[]) => {
    reach(`before ${name} ${String(args[0])}`);
    const result = await original(...args);
    reach(`after ${name} ${String(args[0])}`);
    return result;
  });
}
syncBuiltinESMExports();
