import type { AsyncLocalStorage } from 'node:async_hooks';
import { readlinkSync } from 'node:fs';
import { sep } from 'node:path';
import { Worker, threadId } from 'node:worker_threads';
import { CoterieError, type Logger } from '@coterie/contract';
import { codeOrigin, type CodeOrigin, refuseExit } from '@coterie/contract/host';
import {
  attempt,
  type Enclose,
  type Handler,
  LOOP,
  type Supervised,
  type Supervisor,
} from '@coterie/contract/internal';
import type { Manifest } from '@coterie/contract/manifest';
import '../errors.js';
import { below, currentFrames, framesOf, isExecutiveAlone, originOf } from './frames.js';
import { BEAT, ENTRY, HOOK, LIMIT, type Interrupted, type WatchdogData } from './watchdog-protocol.js';

/** The frames of an engine that an error shows. */
const MAX_FRAMES = 10;
/** Milliseconds of the longest timeout that Node and an Int32Array hold. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** A function of an engine. What it starts (promises, timers, sockets) inherits it as async context. */
interface Site extends CodeOrigin {
  readonly engine: Supervised;
  readonly where: string;
}

// The state of this thread, which all its nodes share.
const context = codeOrigin as AsyncLocalStorage<Site>;
const shared = new Int32Array(new SharedArrayBuffer(8));
/** The engines by the folders of their packages, for code that runs without a context: that of a module's top level. */
const folders = new Map<string, Supervised>();
/** The engines that were terminated, with the reasons. */
const bans = new Map<string, string>();
/** Calls of engines that are on the stack. */
let depth = 0;
/** The engine that the watchdog is stopping. */
let overdue: { readonly engine: Supervised; readonly error: Error } | undefined;
/** What {@link enterEngine} throws when the watchdog has restarted its frame. */
let unwound: Error | undefined;
/** True until the event loop has turned after a termination. */
let terminating = false;
let heartbeat: NodeJS.Timeout | undefined;

/**
 * Attributes uncaught exceptions and unhandled rejections to engines, and stops their endless loops. It starts with the
 * first third-party engine, so other daemons pay nothing.
 */
export class SystemSupervisor implements Supervisor {
  /** @param packages those whose folders contain no code of a host program */
  constructor(
    private readonly log: Logger,
    private readonly packages: readonly { readonly directory: string; readonly manifest: Manifest }[] = [],
  ) {}

  supervise(engine: Supervised): Enclose {
    if (heartbeat === undefined) {
      interceptErrors();
      refuseExit();
      startWatchdog(this.log);
    }
    const limit = Math.min(engine.handlerTimeout, shared[LIMIT] || MAX_TIMEOUT_MS);
    shared[LIMIT] = limit;
    clearInterval(heartbeat);
    heartbeat = setInterval(() => shared[BEAT]!++, limit / 10).unref();
    for (const { directory, manifest } of this.packages)
      if (manifest.services.some(({ name }) => name === engine.name)) folders.set(directory + sep, engine);
    return (where, handler) => {
      const site = { engine, where };
      return (value, about, stable) => {
        if (depth++ === 0) shared[BEAT]!++;
        try {
          return context.run(site, enterEngine, handler, value, about, stable);
        } finally {
          if (--depth === 0) shared[BEAT]!++;
        }
      };
    };
  }

  banned(name: string): string | undefined {
    return bans.get(name);
  }
}

/** Runs code of a host program that an engine calls, such as its logger, so that its errors stay its own. */
export function outsideOfEngines(run: () => void): void {
  context.run(undefined as never, run);
}

function enterEngine(handler: Handler, value: unknown, about: unknown, stable: boolean | undefined): unknown {
  if (unwound === undefined) return handler(value, about, stable);
  const error = unwound;
  unwound = undefined;
  throw error;
}

/** The engine to blame for code with these frames that the executive has not called. */
function blame(frames: readonly string[]): Site | undefined {
  if (isExecutiveAlone(frames)) return undefined;
  const isIn = (folder: string) =>
    frames.some((frame) => below(folder, frame)?.includes('node_modules') === false);
  const engine = [...folders].find(([folder]) => isIn(folder))?.[1];
  return context.getStore() ?? (engine && { engine, where: 'its module' });
}

/**
 * A listener would change what happens to the errors of a host program, and could not hide an engine's from its
 * listeners.
 */
function interceptErrors(): void {
  const emit = process.emit.bind(process) as (event: string, ...args: unknown[]) => boolean;
  process.emit = ((event: string, ...args: unknown[]): boolean => {
    if (event !== 'uncaughtException' && event !== 'unhandledRejection') return emit(event, ...args);
    const [error] = args;
    if (terminating) return true;
    const claimant = context.getStore()?.claimant;
    if (claimant !== undefined) {
      claimant(error);
      return true;
    }
    const site = blame(framesOf(error));
    if (site === undefined) return emit(event, ...args);
    site.engine.failed(
      `${event === 'uncaughtException' ? 'a callback' : 'a promise'} of ${site.where}`,
      error,
    );
    return true;
  }) as typeof process.emit;
}

function startWatchdog(log: Logger): void {
  const failed = (error: unknown) => log.warn(`no watchdog stops endless loops of engines: ${String(error)}`);
  Object.defineProperty(process, Symbol.for(HOOK), { value: interrupted, configurable: true });
  try {
    const stat = attempt(() => `/proc/${readlinkSync('/proc/thread-self')}/stat`);
    const workerData: WatchdogData = { shared, threadId, stat };
    const options = { workerData, name: 'coterie watchdog', execArgv: [], env: {} };
    new Worker(new URL('./watchdog.js', import.meta.url), options).on('error', failed).unref();
  } catch (error) {
    failed(error);
  }
}

/** The frames that the watchdog has interrupted, down to the innermost call of an engine if there is one. */
function interruptedFrames(): string[] {
  const frames = currentFrames();
  const entry = frames.findIndex((frame) => frame.includes(`at ${ENTRY} `));
  const evaluated = frames.findIndex((frame) => frame.includes('at <anonymous>:1:'));
  return frames.slice(evaluated + 1, entry < 0 ? undefined : entry);
}

const interrupted: Interrupted = {
  isOverdue(milliseconds) {
    if (terminating) return true;
    const frames = interruptedFrames();
    const site = depth > 0 ? context.getStore() : blame(frames);
    if (site === undefined || milliseconds < site.engine.handlerTimeout) return false;
    const where = depth > 0 ? site.where : `a callback of ${site.where}`;
    const seconds = (milliseconds / 1000).toFixed(1);
    const own = frames.filter((frame) => originOf(frame) === 'foreign');
    const handler = own.length === 0 ? '' : `, ${own.at(-1)!.trim()}`;
    const error = new CoterieError(
      LOOP,
      `the watchdog stopped ${where} after ${seconds} s of CPU time${handler}`,
    );
    error.stack = [`${error.message} [${LOOP}]`, ...own.slice(0, MAX_FRAMES)].join('\n');
    overdue = { engine: site.engine, error };
    return true;
  },

  prepareUnwinding() {
    if (terminating) return false;
    // The executive's frames below the engine's only pass the call on.
    const origins = interruptedFrames().map(originOf);
    const above = origins.slice(0, origins.lastIndexOf('foreign') + 1);
    if (above.length === 0 || above.includes('executive') || above[0] === 'node') return false;
    unwound = overdue?.error;
    return true;
  },

  prepareTermination() {
    const { engine, error } = overdue!;
    [depth, unwound] = [0, undefined];
    if (!terminating) {
      terminating = true;
      bans.set(engine.name, error.message);
      // V8 swallows a termination that hits a promise hook. The next call of an engine enables them again.
      context.disable();
      setTimeout(() => {
        terminating = false;
        shared[BEAT]!++;
        engine.terminated(error);
      });
    }
    // As after an uncaught exception, Node has to clear its stack of async contexts, or it aborts.
    (process as unknown as { _fatalException(error: Error): void })._fatalException(error);
    return true;
  },
};
