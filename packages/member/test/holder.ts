/**
 * `holder.js NODE RUN_DIR BUSY_MS PORT...`: a process of a shared member. Each line of its input makes it take the lock, release it, or close its member.
 * It reports with the machine's monotonic clock. While it has the lock, it computes for BUSY_MS between two turns of its event loop.
 */
import { createInterface } from 'node:readline';
import { LocksClient, type Lock } from '@coterie/engine-locks/client';
import { join } from '@coterie/member';

const [node, runDir, busy, ...ports] = process.argv.slice(2) as [string, string, string, ...string[]];
const places = ports.map((port, i) => [i + 1, { ring0_addr: '127.0.0.1', ring0_port: +port }] as const);
const member = await join({ cluster: 'holders', members: Object.fromEntries(places), node: +node, runDir });
const locks = await LocksClient.connect(member);
const report = (what: string): void => console.log(`${what} ${Number(process.hrtime.bigint()) / 1e6}`);
report('joined');

let lock: Lock | undefined;

function work(): void {
  if (lock?.signal.aborted !== false) return;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, +busy);
  setImmediate(work);
}

for await (const order of createInterface({ input: process.stdin })) {
  if (order === 'close') {
    void member.close();
    continue;
  }
  if (order === 'release') {
    await lock!.release();
    lock = undefined;
    report('released');
    continue;
  }
  lock = await locks.acquire('only');
  lock.signal.addEventListener('abort', () => report('lost'));
  void (async () => {
    for await (const _ of lock.wanted()) report('wanted');
  })();
  report('holds');
  if (+busy > 0) work();
}
