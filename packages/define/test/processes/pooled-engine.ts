/** Defines another engine for each query string. Its `import` says what goes wrong meanwhile. */
import { existsSync, writeFileSync } from 'node:fs';
import { BroadcastChannel, threadId } from 'node:worker_threads';
import { Logger } from '@coterie/contract';
import { defineEngine } from '../../dist/define-engine.js';
import { table } from '../../dist/definition/table.js';

const options = new URL(import.meta.url).searchParams;
const kept: unknown[] = [];

function spin(): never {
  for (;;);
}

function block(milliseconds: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
}

function fail(message: string): never {
  throw new Error(message);
}

function allocate(mebibytes: number): unknown[] {
  const arrays: unknown[] = [];
  while (arrays.length < mebibytes) arrays.push(Array<number>(128 * 1024).fill(0.5));
  return arrays;
}

if (options.get('import') === 'throws') fail('not here');
if (options.get('import') === 'blocks') block(Infinity);
if (options.get('import') === 'never settles') await new Promise(() => undefined);
if (options.get('import') === 'waits') await new Promise(() => setInterval(() => undefined, 1000));
if (options.has('also')) await import(options.get('also')!);

defineEngine({
  name: options.get('name')!,
  inject: { log: Logger },
  tables: { rows: table<number>() },
  commands: {},
  queries: {
    thread: () => threadId,
    url: () => import.meta.url,
    loops: spin,
    logs({ log }, lines: number, chars: number) {
      for (let count = 0; count < lines; count++) log.info('x'.repeat(chars));
    },
    blocks: () => block(Infinity),
    hoards: () => allocate(Infinity).length,
    keeps: (_, mebibytes: number) => kept.push(allocate(mebibytes)),
    exits: () => process.exit(1),
    endsThread: () => (process as unknown as { reallyExit(status: number): void }).reallyExit(1),
    leavesLoop: () => queueMicrotask(spin),
    leavesErrors() {
      setImmediate(fail, 'thrown');
      void Promise.reject(new Error('rejected'));
    },
    loopsOnMessage: (_, channel: string) => void (new BroadcastChannel(channel).onmessage = spin),
    waitsForRemoval(_, file: string) {
      writeFileSync(file, '');
      while (existsSync(file)) block(10);
      return threadId;
    },
  },
});
