import { parentPort, workerData } from 'node:worker_threads';
import type { Log } from './log.js';
import { NodeHost } from './node-host.js';
import { EventLoopWatchdog } from './event-loop-watchdog.js';
import type { PortStream } from './port-stream.js';
import { LOCK_DELAY_MS } from './relay.js';
import type { FromThread, ThreadData, ToThread } from './thread.js';

/** The thread of a member. */
const { options, running } = workerData as ThreadData;
const program = parentPort!;
const tell = (note: FromThread): void => program.postMessage(note);
let logPort = program;
const log: Log = (...line) => logPort.postMessage({ log: line } satisfies FromThread);
const flag = new Int32Array(running);

const host = new NodeHost(options, log, {
  joined: (joined) => tell({ joined }),
  running: (is) => {
    Atomics.store(flag, 0, is ? 1 : 0);
    Atomics.notify(flag, 0);
  },
});
const watchdog =
  options.stallTimeout === undefined
    ? undefined
    : new EventLoopWatchdog(options.stallTimeout, () => tell({ ping: true }), log);

/** The connections of the clients that have leases. */
const leased = new Set<PortStream>();

/** A program that is ending runs no more code, so it cannot release its locks, and the node must not wait for that. */
function endLeases(): void {
  setTimeout(() => leased.forEach((stream) => stream.destroy()), LOCK_DELAY_MS);
}

program.on('message', (note: ToThread) => {
  if ('connect' in note) {
    const stream = host.connect(note.connect, note.leases);
    if (!note.leases) return;
    leased.add(stream.once('close', () => leased.delete(stream)));
    watchdog?.watch(stream);
  } else if ('leave' in note) {
    if (note.atOnce) endLeases();
    host.leave(note.leave, note.atOnce);
  } else if ('logTo' in note) {
    logPort = note.logTo;
    endLeases();
  } else if ('problem' in note) host.report(note.problem);
  else if ('limit' in note) host.refused(note.limit, note.count);
  else watchdog?.answered();
});

const failure = await host.left;
if (failure !== undefined) tell({ failed: failure.message, code: failure.code });
// Ends this thread only. A look-up or an engine's timer must not keep it.
process.exit();
