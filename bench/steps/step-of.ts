import type { Sample } from './samples.js';

const V8 = "V8's compiler and collector";
const TIME_LIMIT = 'the thread of the time limit';
const EVENT_LOOP = 'event loop and timers';

const THREADS: Readonly<Record<string, string>> = {
  MainThread: "the caller's thread",
  'libuv-worker': 'LevelDB writes and syncs',
  V8Worker: V8,
  Watchdog: TIME_LIMIT,
};

const inPackage = (name: string, functions: string): RegExp =>
  new RegExp(`JS:\\W*(${functions}) \\S*/${name}/dist/`);

/** The frames with which the steps of the ring's thread begin. */
const FRAMES: readonly (readonly [step: string, frame: RegExp])[] = [
  [V8, /Heap::CollectGarbage/],
  [TIME_LIMIT, /node::Watchdog::/],
  ['pass the call and its answer between threads', /MessagePort::|Environment::CheckImmediate/],
  ['run the command', inPackage('define', 'atToken|execute')],
  ['apply the record', inPackage('define', 'delivered')],
  ['handle the token', inPackage('totem', 'receiveToken')],
  ['prepare the commit', inPackage('contract', 'write')],
  ['prepare the commit', inPackage('store-leveldb', 'write')],
  ['check the commit, and report it', /uv__work_done/],
  ['count the reports, and answer', inPackage('contract', 'heard|advance')],
  ['send packets', inPackage('transport-knet', 'flush')],
  ['receive packets', inPackage('udp-sockets', 'onBatch')],
  ['receive packets', /recvmmsg/],
];

/** A sample belongs to the innermost step on its stack. A function that V8 has inlined counts as its caller. */
export function stepOf({ thread, frames }: Sample): string {
  const ofThread = THREADS[thread];
  if (ofThread !== undefined) return ofThread;
  for (const frame of frames) {
    const step = FRAMES.find(([, pattern]) => pattern.test(frame));
    if (step !== undefined) return step[0];
  }
  return EVENT_LOOP;
}
