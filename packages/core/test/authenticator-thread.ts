/* A thread in which a plugin's `Authenticator` runs under the real watchdog. It reports the outcome of its requests. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { Authenticator } from '@coterie/contract';
import { SystemSupervisor } from '@coterie/platform';
import { authenticatorOf } from '../dist/assembly/authenticator.js';

const { hashMs, requests, rounds } = workerData as { hashMs: number; requests: number; rounds: number };
const lookups: Promise<void>[] = [];
const ignore = (): void => undefined;
const log = { error: ignore, warn: (text: string) => parentPort!.postMessage(text) };

/** The user time of this thread, which is what the watchdog counts. */
function cpuMs(): number {
  return Number(readFileSync('/proc/thread-self/stat', 'utf8').split(') ').at(-1)!.split(' ')[11]) * 10;
}

function hash(): void {
  for (const end = cpuMs() + hashMs; cpuMs() < end;) for (let step = 0; step < 1e6; step++);
}

async function value(): Promise<{ id: string }> {
  for (let round = 0; round < rounds; round++) {
    // The lookups of all requests end together, as they do when the node regains quorum.
    await (lookups[round] ??= sleep(1));
    hash();
  }
  return { id: 'ada' };
}

const service = {
  plugin: { manifest: { name: 'keys' } },
  provision: { token: Authenticator, scope: 'daemon' },
  value,
  owner: { run: (_where: string, step: () => unknown) => step(), guard: { show: ignore } },
};
const offer = {
  supervisor: new SystemSupervisor(log as never),
  logs: () => log,
  counters: { at: () => ({ value: 0 }) },
  fail: ({ message }: Error) => parentPort!.postMessage(message),
};
const authenticator = authenticatorOf([service as never], new Map([['keys', []]]), offer as never)!;
const users = Array.from({ length: requests }, () => authenticator.authenticate({ headers: {} }));
void Promise.all(users).then(() => parentPort!.postMessage('all are answered'));
// The parent ends this thread.
parentPort!.on('message', ignore);
