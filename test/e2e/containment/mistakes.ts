/** A mistake that programmers of Node.js make, as the body of a function. It has `rows`, a table, and `closedPort`. */
export interface Mistake {
  readonly code: string;
  /** In a command, a query or a timer, it ends or stops the node that runs it first. */
  readonly costsNode?: true;
}

export const IMPORTS = `
import { execFileSync, spawn } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { createReadStream, existsSync, readFileSync, realpathSync, writeSync } from 'node:fs';
import { connect, createServer } from 'node:net';`;

/** For native code that no time limit interrupts: its node may die long after the caller has had an answer. */
const LOG_THREAD = `writeSync(2, 'uninterruptible thread ' + realpathSync('/proc/thread-self') + '\\n');`;

/** The folders in /proc of the threads that have entered such code. */
export function uninterruptibleThreads(log: string): string[] {
  return log.match(/(?<=uninterruptible thread )\/proc\/\d+\/task\/\d+/g) ?? [];
}

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  readUndefined: { code: `return rows.get('absent').field;` },
  throwString: { code: `throw 'a string';` },
  throwUndefined: { code: `throw undefined;` },
  throwWithoutPrototype: { code: `throw Object.create(null);` },
  throwHugeMessage: { code: `throw new Error('x'.repeat(20e6));` },
  parseBadJson: { code: `JSON.parse('<html>');` },
  stringifyCycle: { code: `const a = {}; a.self = a; rows.set('cycle', a); return a;` },
  returnFunction: { code: `return () => undefined;` },
  requireInModule: { code: `require('node:os');` },
  readMissingFile: { code: `readFileSync('missing.json');` },
  forgetAwait: { code: `(async () => { throw new Error('nobody waits'); })();` },
  asyncForEach: { code: `[1, 2].forEach(async (n) => { await null; rows.set('late' + n, n); });` },
  floatingFetch: { code: `fetch('http://127.0.0.1:' + closedPort);` },
  importMissingModule: { code: `import('not-installed');` },
  neverSettle: { code: `return new Promise(() => undefined);` },
  throwInTimeout: { code: `setTimeout(() => { throw new Error('too late to catch'); });` },
  leakInterval: { code: `setInterval(() => rows.get('absent').field, 200);` },
  emitUnheardError: {
    code: `process.nextTick(() => new EventEmitter().emit('error', new Error('unheard')));`,
  },
  connectWithoutListener: { code: `connect(closedPort, '127.0.0.1');` },
  streamMissingFile: { code: `createReadStream('missing.csv').resume();` },
  spawnMissingProgram: { code: `spawn('./missing-program');` },
  listenTwice: {
    code: `const first = createServer().listen(0, '127.0.0.1', () => {
      createServer().listen(first.address().port, '127.0.0.1').on('close', () => first.close());
    });`,
  },
  recurseForever: { code: `const depth = (n) => depth(n + 1) + 1; depth(0);` },
  busyWait: { code: `let done = false; setTimeout(() => (done = true)); while (!done);` },
  backtrack: { code: `/^(a+)+$/.test('a'.repeat(60) + '!');` },
  sleepSynchronously: { code: `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);` },
  blockInProgram: { code: `execFileSync('sleep', ['0.3']);` },
  repeatTooOften: { code: `'x'.repeat(2 ** 31);` },
  writeForever: { code: `for (let n = 0; ; n++) rows.set('row' + n, n);` },
  pollutePrototype: { code: `const target = {}; target['__proto__'].polluted = true;` },
  exit: { code: `process.exit(1);` },
  exitInCallback: { code: `setImmediate(() => process.exit(1));` },
  allocateTooMuch: { code: `${LOG_THREAD} new Array(1e8).fill(0);`, costsNode: true },
  pollWithoutDelay: { code: `(async () => { for (;;) await null; })();`, costsNode: true },
  killInCallback: { code: `setImmediate(() => process.kill(process.pid, 'SIGKILL'));`, costsNode: true },
  hoard: { code: `for (const all = []; ; ) all.push(new Array(1e6).fill(0.5));`, costsNode: true },
};
