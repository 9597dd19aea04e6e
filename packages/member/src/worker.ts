import { parentPort, workerData } from 'node:worker_threads';
import type { Log } from './log.js';
import { NodeHost } from './node-host.js';
import { EventLoopWatchdog } from './event-loop-watchdog.js';
import type { FromThread, ThreadData, ToThread } from './thread.js';
import { onUndeclaredLeases } from './undeclared-leases.js';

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

program.on('message', (note: ToThread) => {
  if ('connect' in note) {
    const stream = host.connect(note.connect, note.leases);
    if (note.leases) watchdog?.watch(stream);
    else if (watchdog && note.leases === undefined)
      onUndeclaredLeases(note.connect, () => watchdog.watch(stream));
  } else if ('leave' in note) host.leave(note.leave, note.atOnce);
  else if ('logTo' in note) logPort = note.logTo;
  else if ('problem' in note) host.report(note.problem);
  else if ('limit' in note) host.refused(note.limit, note.count);
  else watchdog?.answered();
});

const failure = await host.left;
if (failure !== undefined) tell({ failed: failure.message, code: failure.code });
// Ends this thread only. A look-up or an engine's timer must not keep it.
process.exit();
