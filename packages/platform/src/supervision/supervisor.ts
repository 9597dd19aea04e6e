import type { AsyncLocalStorage } from 'node:async_hooks';
import { readlinkSync } from 'node:fs';
import { Worker, threadId } from 'node:worker_threads';
import { CoterieError, type Logger } from '@coterie/contract';
import { codeOrigin, type CodeOrigin, refuseExit } from '@coterie/contract/host';
import {
  attempt,
  type Enclose,
  type Handler,
  LOOP,
  type PluginCode,
  type Supervised,
  type Supervisor,
} from '@coterie/contract/internal';
import '../errors.js';
import { authorsOf, dependentsOf, isForUsers } from './attribution.js';
import { currentFrames, framesOf, isExecutiveAlone, originOf } from './frames.js';
import { BEAT, ENTRY, HOOK, LIMIT, type Interrupted, type WatchdogData } from './watchdog-protocol.js';

// The async context alone cannot tell which plugin caused an uncaught error, because a pooled socket inherits the
// context of its first user. The supervisor therefore blames the first of these plugins that it can identify:
// 1. The plugin whose files contain the innermost frame of the error's stack.
// 2. If that frame is in a library instead, the plugin that depends on the library.
// 3. The plugin to which the async context belongs.
//
// Transports are not supervised, because a node cannot continue without its transport.

/** The frames of an engine that an error shows. */
const MAX_FRAMES = 10;
/** Milliseconds of the longest timeout that Node and an Int32Array hold. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** The errors of a plugin's module that are kept until its node exists. */
const MAX_EARLY_ERRORS = 10;
const MODULE = 'its module';

/** A function of a plugin. What it starts (promises, timers, sockets) inherits it as async context. */
interface Site extends CodeOrigin {
  readonly supervised: Supervised;
  readonly where: string;
  /** Undefined for a module, which outlives the nodes of its thread. */
  readonly supervisor?: SystemSupervisor;
  /** Set with `hasConcurrentCalls`. It holds the beat at which the watchdog last interrupted a callback of this call. */
  readonly call?: { beat?: number };
}

// The state of this thread, which all its nodes share.
const context = codeOrigin as AsyncLocalStorage<Site>;
const shared = new Int32Array(new SharedArrayBuffer(8));
/** The supervisor of the node that has this thread to itself. */
let sole: SystemSupervisor | undefined;
const earlyErrors = new Map<string, Parameters<Supervised['failed']>[]>();
let isIntercepting = false;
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
 * Attributes uncaught exceptions and unhandled rejections to plugins, and stops their endless loops. It starts with the
 * first third-party plugin, so other daemons pay nothing.
 */
export class SystemSupervisor implements Supervisor {
  private readonly plugins = new Map<string, Supervised>();

  /** @param isShared whether a host program runs in this thread, and may call the code of plugins by itself */
  constructor(
    private readonly log: Logger,
    private readonly code: readonly PluginCode[] = [],
    isShared = false,
  ) {
    if (!isShared) setSole(this);
  }

  supervise(supervised: Supervised): Enclose {
    if (heartbeat === undefined) {
      interceptErrors();
      refuseExit();
      startWatchdog(this.log);
    }
    const limit = Math.min(supervised.handlerTimeout, shared[LIMIT] || MAX_TIMEOUT_MS);
    shared[LIMIT] = limit;
    clearInterval(heartbeat);
    heartbeat = setInterval(() => shared[BEAT]!++, limit / 10).unref();
    if (supervised.plugin === undefined) {
      this.plugins.set(supervised.name, supervised);
      for (const failure of earlyErrors.get(supervised.name)?.splice(0) ?? []) supervised.failed(...failure);
    }
    return (where, handler) => {
      const site = { supervised, where, supervisor: this };
      return (value, about, stable) => {
        if (depth++ === 0) shared[BEAT]!++;
        try {
          const own = supervised.hasConcurrentCalls ? { ...site, call: {} } : site;
          return context.run(own, enterEngine, handler, value, about, stable);
        } finally {
          if (--depth === 0) shared[BEAT]!++;
        }
      };
    };
  }

  banned(name: string): string | undefined {
    return bans.get(name);
  }

  raiserOf(error: unknown, caller: Supervised | undefined): Supervised | undefined {
    const frames = framesOf(error);
    const authors = authorsOf(frames, this.code);
    const names = authors.length > 0 ? authors : dependentsOf(frames, this.code);
    return caller && names.includes(caller.plugin ?? caller.name) ? undefined : this.pluginNamed(names[0]);
  }

  authorOf(frames: readonly string[]): Supervised | undefined {
    return this.pluginNamed(authorsOf(frames, this.code)[0]);
  }

  pluginNamed(name: string | undefined): Supervised | undefined {
    return name === undefined ? undefined : this.plugins.get(name);
  }
}

function setSole(supervisor: SystemSupervisor): void {
  sole = supervisor;
}

/** Imports a plugin so that the errors of what its module starts are its own. Not for the thread of a host program. */
export function importAsPlugin(name: string, load: () => Promise<unknown>): Promise<unknown> {
  interceptErrors();
  const early: Parameters<Supervised['failed']>[] = [];
  earlyErrors.set(name, early);
  const placeholder: Supervised = {
    name,
    handlerTimeout: MAX_TIMEOUT_MS,
    failed: (...failure) => void (early.length < MAX_EARLY_ERRORS && early.push(failure)),
    terminated: () => undefined,
  };
  const site: Site = {
    where: MODULE,
    get supervised() {
      return sole?.pluginNamed(name) ?? placeholder;
    },
  };
  return context.run(site, load);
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

/** The site of running code with these frames that the executive has not called. */
function siteOf(frames: readonly string[]): Site | undefined {
  if (isExecutiveAlone(frames)) return undefined;
  const supervised = sole?.authorOf(frames);
  return context.getStore() ?? (supervised && { supervised, where: MODULE });
}

/** Reports an uncaught error to its plugin. Returns false if it is one of the executive or of a host program. */
function attribute(error: unknown, what: 'a callback' | 'a promise'): boolean {
  const site = context.getStore();
  const supervisor = site?.supervisor ?? sole;
  const frames = framesOf(error);
  const raiser = supervisor?.raiserOf(error, site?.supervised);
  if (raiser !== undefined) raiser.failed(what, error, true);
  else if (site?.claimant !== undefined) site.claimant(error);
  else if (site === undefined || (isExecutiveAlone(frames) && !isForUsers(error))) return false;
  else site.supervised.failed(`${what} of ${site.where}`, error, supervisor?.authorOf(frames) !== undefined);
  return true;
}

/**
 * A listener would change what happens to the errors of a host program, and could not hide an engine's from its
 * listeners.
 */
function interceptErrors(): void {
  if (isIntercepting) return;
  isIntercepting = true;
  const emit = process.emit.bind(process) as (event: string, ...args: unknown[]) => boolean;
  process.emit = ((event: string, ...args: unknown[]): boolean => {
    if (event !== 'uncaughtException' && event !== 'unhandledRejection') return emit(event, ...args);
    const what = event === 'uncaughtException' ? 'a callback' : 'a promise';
    return terminating || attribute(args[0], what) || emit(event, ...args);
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
    const site = depth > 0 ? context.getStore() : siteOf(frames);
    if (site === undefined || milliseconds < site.supervised.handlerTimeout) return false;
    // The time may have been spent on other calls. An endless loop is still there when the watchdog returns.
    if (depth === 0 && site.call !== undefined && site.call.beat !== shared[BEAT]) {
      site.call.beat = shared[BEAT]!;
      return false;
    }
    const where = depth > 0 ? site.where : `a callback of ${site.where}`;
    const seconds = (milliseconds / 1000).toFixed(1);
    const own = frames.filter((frame) => originOf(frame) === 'foreign');
    const handler = own.length === 0 ? '' : `, ${own.at(-1)!.trim()}`;
    const error = new CoterieError(
      LOOP,
      `the watchdog stopped ${where} after ${seconds} s of CPU time${handler}`,
    );
    error.stack = [`${error.message} [${LOOP}]`, ...own.slice(0, MAX_FRAMES)].join('\n');
    overdue = { engine: site.supervised, error };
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
