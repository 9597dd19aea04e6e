import { parentPort, workerData } from 'node:worker_threads';
import type { Log } from './log.js';
import { Resident } from './resident.js';
import { StallWatch } from './stall-watch.js';
import type { FromThread, ThreadData, ToThread } from './thread.js';

/** The thread of a member. */
const { options, running } = workerData as ThreadData;
const program = parentPort!;
const tell = (note: FromThread): void => program.postMessage(note);
const log: Log = (...line) => tell({ log: line });
const flag = new Int32Array(running);

const resident = new Resident(options, log, {
  joined: (joined) => tell({ joined }),
  running: (is) => {
    Atomics.store(flag, 0, is ? 1 : 0);
    Atomics.notify(flag, 0);
  },
});
const stalls =
  options.stallTimeout === undefined
    ? undefined
    : new StallWatch(options.stallTimeout, () => tell({ ping: true }), log);

program.on('message', (note: ToThread) => {
  if ('connect' in note) {
    const stream = resident.connect(note.connect);
    stalls?.watch(note.connect, stream);
  } else if ('leave' in note) resident.leave(note.leave);
  else stalls?.answered();
});

const failure = await resident.ended;
if (failure !== undefined) tell({ failed: failure.message, code: failure.code });
// Ends this thread only. A look-up or an engine's timer must not keep it.
process.exit();
