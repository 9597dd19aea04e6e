import { constants } from 'node:os';

/** Milliseconds that `process.exit` waits for the goodbye to leave. */
const EXIT_TIMEOUT_MS = 500;
/** The same for a signal, beyond the time for jobs and for a hand-over. Kubernetes kills after 30 s. */
const SIGNAL_MARGIN_MS = 5000;
/** The default of `quorum.handover_timeout`. */
const HANDOVER_TIMEOUT_MS = 20_000;
/** The default of `system.action_stop_timeout`, and the factor that adds the time in which jobs clean up. */
const ACTION_STOP_MS = 4000;
const CLEANUP_FACTOR = 1.25;
const LOG_INTERVAL_MS = 100;

export interface Leavable {
  /** @param atOnce there is no time to wait for a turn among other voters that leave */
  leave(reason: string, atOnce?: boolean): void;
  readonly left: Promise<unknown>;
  /** For a thread that will not return to its event loop: from now on, the returned function writes the new lines. */
  pollLog(): () => void;
  /** 1 while the member's thread has a node that has to say goodbye, and 0 otherwise. */
  readonly running: Int32Array;
  /** `quorum.handover_timeout` in milliseconds, if it is set. */
  readonly handover?: number | undefined;
  /** `system.action_stop_timeout` in milliseconds, if it is set. */
  readonly actionStop?: number | undefined;
}

const members = new Set<Leavable>();
const SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;
let terminating = false;

/** Lets a member leave in an orderly way when its program ends: by itself, by a signal or by `process.exit`. */
export function leaveOnExit(member: Leavable): void {
  members.add(member);
  if (members.size === 1) watch('on');
  void member.left.then(() => {
    members.delete(member);
    if (members.size === 0) watch('off');
  });
}

function watch(change: 'on' | 'off'): void {
  const events: NodeJS.EventEmitter = process;
  events[change]('beforeExit', ended);
  events[change]('exit', exits);
  events[change]('newListener', listenerAdded);
  events[change]('removeListener', listenerRemoved);
  updateSignalHandlers();
}

/**
 * Stands in for the default action of each signal, so listens only while the program does not. Handlers such as those
 * of signal-exit count the listeners, remove themselves and raise the signal again, which then arrives here.
 */
function updateSignalHandlers(): void {
  for (const signal of SIGNALS) {
    const listeners = process.listeners(signal);
    const wanted = members.size > 0 && !terminating && listeners.every((listener) => listener === signalled);
    if (wanted && listeners.length === 0) process.on(signal, signalled);
    else if (!wanted) process.off(signal, signalled);
  }
}

function listenerAdded(event: string | symbol): void {
  // It is not added yet, and Node.js stops catching a signal that has no listener for a moment.
  if (isSignal(event)) process.nextTick(updateSignalHandlers);
}

function listenerRemoved(event: string | symbol): void {
  if (isSignal(event)) updateSignalHandlers();
}

function isSignal(event: string | symbol): boolean {
  return SIGNALS.some((signal) => signal === event);
}

function ended(): void {
  for (const member of members) member.leave('the program has ended');
}

function exits(): void {
  for (const member of members) member.leave('the program has ended', true);
  awaitGoodbyes(EXIT_TIMEOUT_MS);
}

/** Leaves at a signal. As by default, no more code of the program runs, except its `log`. A second one ends it at once. */
function signalled(signal: NodeJS.Signals): void {
  terminating = true;
  updateSignalHandlers();
  const logs = Array.from(members, (member) => member.pollLog());
  for (const member of members) member.leave(`the program received ${signal}`);
  awaitGoodbyes(
    SIGNAL_MARGIN_MS +
      CLEANUP_FACTOR * Math.max(ACTION_STOP_MS, ...Array.from(members, ({ actionStop }) => actionStop ?? 0)) +
      Math.max(HANDOVER_TIMEOUT_MS, ...Array.from(members, ({ handover }) => handover ?? 0)),
    logs,
  );
  process.kill(process.pid, signal);
  // The kernel drops such a signal for the first process of a container.
  if (process.pid === 1) process.exit(128 + constants.signals[signal]);
}

/** Blocks this thread, while those of the members run. */
function awaitGoodbyes(timeoutMs: number, logs: readonly (() => void)[] = []): void {
  const deadline = performance.now() + timeoutMs;
  for (const { running } of members) {
    let isRunning = true;
    while (isRunning && performance.now() < deadline) {
      isRunning = Atomics.wait(running, 0, 1, LOG_INTERVAL_MS) === 'timed-out';
      for (const write of logs) write();
    }
  }
}
