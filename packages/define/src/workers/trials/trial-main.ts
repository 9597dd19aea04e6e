/**
 * The trial process: it runs jobs that may end a process, on data that it reads from its node, and forgets their
 * effects.
 */
import { readSync, writeSync } from 'node:fs';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { attempt } from '@coterie/contract';
import { refuseExit } from '@coterie/contract/host';
import { resolve } from '../../handlers/invocation.js';
import { successor, type Keyspace, type Pair } from '../../storage/keyspace.js';
import { readCatalog } from '../../definition/catalog.js';
import { remoteEnvironment } from '../../handlers/remote-environment.js';
import { Runtime } from '../../handlers/runtime.js';
import { runTerminable } from '../../handlers/time-limit/terminable.js';
import { Transaction } from '../../handlers/transaction.js';
import type { EngineSource, Version } from '../../definition/version.js';
import { endWithParent } from '../child.js';
import { importVersion } from '../../definition/source.js';
import { STOPPED, TRIAL_FD, type TrialAnswer, type TrialOrder, type TrialRequest } from './protocol.js';

const NEWLINE = 10;
const buffer = Buffer.alloc(64 * 1024);
/** How long the callbacks that a job has left behind count as part of it. */
const MAX_LINGER_MS = 1000;
const exit = process.exit.bind(process);

function ask(request: TrialRequest): TrialAnswer {
  const line = Buffer.from(`${JSON.stringify(request)}\n`);
  for (let at = 0; at < line.length;) at += writeSync(TRIAL_FD, line, at);
  const chunks: Buffer[] = [];
  while (chunks.at(-1)?.at(-1) !== NEWLINE) {
    const length = readSync(TRIAL_FD, buffer);
    if (length === 0) exit();
    chunks.push(Buffer.from(buffer.subarray(0, length)));
  }
  return JSON.parse(Buffer.concat(chunks).toString()) as TrialAnswer;
}

/** Reads the node's keyspace, with read-ahead because a scan seeks once for each row. */
class RemoteKeyspace implements Keyspace {
  private ahead: Pair[] = [];
  /** The seek that {@link ahead} answers. */
  private expected = '';

  get(key: string): string | undefined {
    return (ask(['get', key]) as string | null) ?? undefined;
  }

  count(from: string, to: string): number {
    return ask(['count', from, to]) as number;
  }

  seek(from: string, to: string, reverse = false): Pair | undefined {
    if (this.ahead.length === 0 || this.expected !== JSON.stringify([from, to, reverse]))
      this.ahead = ask(['seek', from, to, reverse]) as Pair[];
    const pair = this.ahead.shift();
    if (pair !== undefined)
      this.expected = JSON.stringify(reverse ? [from, pair[0], true] : [successor(pair[0]), to, false]);
    return pair;
  }
}

/** The timers, sockets and requests that keep this process running. */
function pending(): number {
  return process.getActiveResourcesInfo().length;
}

async function serve(version: Version): Promise<never> {
  let order: TrialOrder;
  // The logger is silent, but a handler that logs still reaches its fatal step. Other ports are not available.
  const environment = remoteEnvironment(() => undefined);
  const runtime = new Runtime(version, environment, () => order.settings);
  for (;;) {
    order = ask(['next']) as TrialOrder;
    const resources = pending();
    // The terminated job may have left an answer unread.
    if (!runTerminable(() => attempt(() => run(runtime, order)), order.limitMs)) exit(STOPPED);
    const until = performance.now() + MAX_LINGER_MS;
    do {
      // Leftover callbacks must not count against the next job.
      if (performance.now() > until) exit(STOPPED);
      await sleep(1);
      await setImmediate();
    } while (pending() > resources);
  }
}

function run(runtime: Runtime, { kind, line, caller, operator, now }: TrialOrder): void {
  const keyspace = new RemoteKeyspace();
  const isQuery = kind === 'query';
  const transaction = new Transaction(keyspace, readCatalog(keyspace), now, isQuery ? undefined : caller);
  transaction.operator = operator;
  runtime.transaction = transaction;
  transaction.run(() => {
    const invocation = resolve(
      line,
      runtime.version,
      isQuery ? kind : 'timer',
      kind === 'timer' ? 'none' : 'lossless',
    );
    if (typeof invocation !== 'string') runtime.answer(invocation);
  });
}

export async function main(source: EngineSource): Promise<void> {
  endWithParent();
  // Neither `process.exit` nor a stray error would end a node, so they must not fail a trial.
  refuseExit(() => true);
  for (const event of ['uncaughtException', 'unhandledRejection']) process.on(event, () => undefined);
  const version = await importVersion(source);
  if (version === undefined) exit(1);
  await serve(version!);
}
