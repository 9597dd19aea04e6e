// The thread of the watchdog. It sleeps until the watched thread burns CPU time without making progress.
import { readFileSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import type { DebugSession } from './debug-session.js';
import { BEAT, ENTRY, HOOK, LIMIT, type Interrupted, type WatchdogData } from './watchdog-protocol.js';

/** Milliseconds between two samples, for one step of the debugger, and for a pause. */
const SAMPLE_MS = 500;
const STEP_TIMEOUT_MS = 500;
const PAUSE_TIMEOUT_MS = 60_000;
/** Steps out of calls that cannot be unwound, and those of them that never end. */
const MAX_STEPS = 100;
const MAX_LATE_STEPS = 2;
/** Milliseconds in a clock tick of /proc. */
const TICK_MS = 10;

const { shared, threadId, stat } = workerData as WatchdogData;
/** An installation may remove the file later. A Node.js without the inspector fails only when that is needed. */
const debugging = import('./debug-session.js');
await Promise.allSettled([debugging]);

/** User time only: a thread that is stopped, starved or waiting for swapped pages uses none. */
function cpuTime(): number {
  if (stat === undefined) return process.cpuUsage().user / 1000;
  const line = readFileSync(stat, 'utf8');
  return Number(line.slice(line.lastIndexOf(')') + 2).split(' ')[11]) * TICK_MS;
}

async function ask(session: DebugSession, what: keyof Interrupted, argument?: number): Promise<boolean> {
  const expression = `process[Symbol.for('${HOOK}')].${what}(${argument ?? ''})`;
  const answer = (await session.call('Runtime.evaluate', { expression })) as { result?: { value?: unknown } };
  return answer?.result?.value === true;
}

/**
 * Turns the endless call into an exception, which keeps the executive below it intact. Returns false if V8 cannot do
 * that here.
 */
async function unwind(session: DebugSession, hasEnded: () => boolean): Promise<boolean> {
  for (let steps = 0, late = 0; steps < MAX_STEPS && late < MAX_LATE_STEPS; steps++) {
    // V8 crashes if it restarts a frame while the top one is optimised. The first step deoptimises that.
    const stepped = await session.pauseBy(
      steps === 0 ? 'Debugger.stepInto' : 'Debugger.stepOut',
      STEP_TIMEOUT_MS,
    );
    const pause = stepped ?? (await session.pauseBy('Debugger.pause', PAUSE_TIMEOUT_MS));
    if (pause === undefined || hasEnded()) return true;
    const interrupted = stepped === undefined && pause.commanded;
    if (interrupted) late++;
    const entry = pause.frames.find(({ functionName }) => functionName === ENTRY);
    if (entry === undefined) return false;
    if (!entry.canBeRestarted || !(await ask(session, 'prepareUnwinding'))) continue;
    // A restart waits for the next statement, which `while (true) {}` never reaches. A termination ends at the
    // restarted frame.
    if (interrupted) void session.call('Runtime.terminateExecution');
    await session.pauseBy('Debugger.restartFrame', PAUSE_TIMEOUT_MS, {
      callFrameId: entry.callFrameId,
      mode: 'StepInto',
    });
    return true;
  }
  return false;
}

/** Returns whether it has asked for a termination, which has to be repeated if the thread is still busy. */
async function interrupt(milliseconds: number, hasEnded: () => boolean): Promise<boolean> {
  const session = new (await debugging).DebugSession();
  // The inspector's messages do not keep a thread alive.
  const alive = setInterval(() => undefined, PAUSE_TIMEOUT_MS);
  try {
    await session.open(threadId);
    if (!(await session.pauseBy('Debugger.pause', PAUSE_TIMEOUT_MS)) || hasEnded()) return false;
    if (!(await ask(session, 'isOverdue', milliseconds)) || (await unwind(session, hasEnded))) return false;
    if (!(await ask(session, 'prepareTermination'))) return false;
    // V8 refuses the first command if an earlier termination was swallowed. Only that one cleans up afterwards.
    void session.call('Runtime.terminateExecution');
    await session.call('Debugger.resume', { terminateOnResume: true });
    return true;
  } finally {
    await session.close();
    clearInterval(alive);
  }
}

const asleep = new Int32Array(new SharedArrayBuffer(4));
for (;;) {
  const beat = Atomics.load(shared, BEAT);
  const hasEnded = (): boolean => Atomics.load(shared, BEAT) !== beat;
  let used = 0;
  let asked = 0;
  let before = cpuTime();
  for (;;) {
    Atomics.wait(asleep, 0, 0, SAMPLE_MS);
    if (hasEnded()) break;
    const now = cpuTime();
    // A hypervisor's pause may be booked as CPU time, but it stops this thread too.
    used += Math.min(now - before, SAMPLE_MS);
    before = now;
    if (used - asked < shared[LIMIT]!) continue;
    asked = (await interrupt(used, hasEnded)) ? used - shared[LIMIT]! + SAMPLE_MS : used;
    before = cpuTime();
  }
}
