import { CoterieError, CsError, empty, type NodeId } from '@coterie/sdk';
import { ServiceError, type Connection } from '@coterie/sdk/client';
import { LatestValue } from '@coterie/sdk/portable';
import { STOP_WAIT_MS } from '../timing.js';
import * as wire from '../wire.js';
import { LockEvent, LockRequest, LostReason, Mode } from '../wire.js';
import { HeartbeatWatch } from './heartbeat-watch.js';
import { Lock, type LockMode } from './lock.js';

/** The program that holds a lock. */
export interface Leader {
  readonly nodeId: NodeId;
  /** The holder's process id on its node. Undefined if the daemon does not know it. */
  readonly pid: number | undefined;
  /** The fencing token. Each new leader receives a higher token than its predecessors. */
  readonly fence: bigint;
  /** Whether this client holds the lock. */
  readonly mine: boolean;
}

export interface Terms {
  readonly name: string;
  readonly mode: LockMode;
  readonly flags: number;
  /** See {@link wire.RUNS_PROGRAM}. */
  readonly runsProgram: boolean;
}

/**
 * What becomes of a claim: the lock, or a reason of {@link wire.DeniedReason}. `stolen`: another program has taken the
 * lock before this one was told that it has it. `ended`: the connection has ended.
 */
export type Outcome = Lock | number | 'stolen' | 'ended';

export interface Watch {
  readonly leaders: AsyncIterable<Leader | undefined>;
  stop(): void;
}

/** A claim that waits. */
interface Waiting extends Terms {
  readonly settle: (outcome: Outcome) => void;
}

const losses: Readonly<Record<number, string>> = {
  [LostReason.noQuorum]: 'this part of the cluster has lost quorum',
  [LostReason.stolen]: 'another program has stolen it',
};

/** One connection to the engine, with the claims and watches that end with it. */
export class Link {
  private last = 0;
  private readonly waiting = new Map<number, Waiting>();
  private readonly locks = new Map<number, Lock>();
  private readonly watches = new Map<number, LatestValue<Leader | undefined>>();
  private readonly heartbeats = new HeartbeatWatch(
    () => this.locks.size > 0,
    // The daemon is silent, and the others are about to continue without it.
    ({ timeout, grace }) => this.giveUp(`the daemon has not confirmed it for ${timeout} ms`, grace),
  );

  /** Set by {@link recall}. Called when this connection has no more locks. */
  private workEnded: (() => void) | undefined;

  constructor(readonly connection: Connection) {
    const heard = (terms: wire.Heartbeat): void => this.heartbeats.heard(terms);
    connection.on(LockEvent.heartbeat, wire.Heartbeat, heard);
    connection.call(LockRequest.heartbeats, empty, undefined, wire.Heartbeat).then(heard, () => undefined);
    connection.on(LockEvent.granted, wire.Granted, ({ number, fence }) => this.granted(number, fence));
    connection.on(LockEvent.renumbered, wire.Granted, ({ number, fence }) =>
      this.locks.get(number)?.renumber(fence),
    );
    connection.on(LockEvent.denied, wire.Denied, ({ number, reason }) => this.settle(number, reason));
    connection.on(LockEvent.lost, wire.Lost, ({ number, reason }) => this.lost(number, reason));
    connection.on(LockEvent.wanted, wire.Wanted, ({ number, mode }) =>
      this.locks.get(number)?.want({ mode: modeName(mode) }),
    );
    connection.on(LockEvent.holder, wire.Holder, ({ number, fence, nodeId, pid, mine }) => {
      const leader = { nodeId, pid: pid < 0 ? undefined : pid, fence, mine: mine !== 0 };
      this.watches.get(number)?.set(`${fence}`, () => (fence === 0n ? undefined : leader));
    });
    void connection.closed.then((reason) => this.end(reason));
  }

  /** Waits for a lock. @throws the reason of `signal`, and the errors of `Connection.call` */
  async claim(terms: Terms, signal: AbortSignal | undefined): Promise<Outcome> {
    const number = ++this.last;
    const { name, mode, flags, runsProgram } = terms;
    const outcome = new Promise<Outcome>((settle) => this.waiting.set(number, { ...terms, settle }));
    const abort = () => this.settle(number, 'ended');
    signal?.addEventListener('abort', abort, { once: true });
    try {
      const claim = { number, signal: runsProgram ? wire.RUNS_PROGRAM : 0n, mode: Mode[mode], flags, name };
      await this.connection.call(LockRequest.claim, wire.Claim, claim, empty, signal && { signal });
      const settled = await outcome;
      if (settled === 'ended') signal?.throwIfAborted();
      return settled;
    } catch (error) {
      this.waiting.delete(number);
      // The daemon may have the claim already.
      if (signal?.aborted) this.release(number).catch(() => undefined);
      throw error;
    } finally {
      signal?.removeEventListener('abort', abort);
    }
  }

  async list(name: string, signal: AbortSignal | undefined): Promise<wire.Listing[]> {
    const number = ++this.last;
    const found: wire.Listing[] = [];
    const stop = this.connection.on(LockEvent.listed, wire.Listed, (listed) => {
      if (listed.number === number) for (const item of listed.items) found.push(item);
    });
    try {
      await this.connection.call(LockRequest.list, wire.List, { number, name }, empty, signal && { signal });
      return found;
    } finally {
      stop();
    }
  }

  /** Who has a lock, from now on. The feed ends with the connection. */
  async watch(name: string, signal: AbortSignal | undefined): Promise<Watch> {
    const number = ++this.last;
    const leaders = new LatestValue<Leader | undefined>();
    this.watches.set(number, leaders);
    const stop = () => {
      leaders.end();
      if (!this.watches.delete(number)) return;
      this.connection.call(LockRequest.unwatch, wire.Unwatch, { number }, empty).catch(() => undefined);
    };
    try {
      await this.connection.call(
        LockRequest.watch,
        wire.Watch,
        { number, name },
        empty,
        signal && { signal },
      );
    } catch (error) {
      stop();
      throw error;
    }
    return { leaders, stop };
  }

  /**
   * Asks the holders to end their work, because the program leaves the cluster, and accepts no more grants. Returns
   * undefined if there is no holder. Otherwise the promise resolves when all have released their locks, or have had their time.
   */
  recall(): Promise<void> | undefined {
    const ended = new Promise<void>((resolve) => (this.workEnded = resolve));
    if (this.locks.size === 0) return undefined;
    for (const lock of this.locks.values()) lock.recall();
    const timer = setTimeout(() => this.giveUp('it was not released in time', 0), STOP_WAIT_MS);
    return ended.finally(() => clearTimeout(timer));
  }

  private forget(number: number): void {
    this.locks.delete(number);
    if (this.locks.size === 0) this.workEnded?.();
  }

  private async release(number: number, orphan = 0): Promise<void> {
    try {
      await this.connection.call(LockRequest.release, wire.Release, { number, orphan }, empty);
    } catch (error) {
      if (!isGone(error)) throw error;
    }
  }

  private granted(number: number, fence: bigint): void {
    const terms = this.waiting.get(number);
    if (terms === undefined) return;
    // The request keeps waiting until the connection ends.
    if (this.workEnded !== undefined) return void this.release(number).catch(() => undefined);
    const release = async () => {
      const released = this.release(number);
      this.forget(number);
      await released;
    };
    const lock = new Lock({ release }, terms.name, terms.mode, fence);
    this.locks.set(number, lock);
    this.heartbeats.heard();
    this.settle(number, lock);
  }

  /** @param grace the milliseconds that the holders have to end their work */
  private giveUp(why: string, grace: number): void {
    for (const [number, lock] of [...this.locks]) {
      this.forget(number);
      lock.lose(why, undefined, grace);
      // If the daemon resumes in time, the claim is still there.
      setTimeout(() => void this.release(number, 1).catch(() => undefined), grace).unref();
    }
  }

  private lost(number: number, reason: number): void {
    if (reason === LostReason.stopping) return this.locks.get(number)?.recall();
    const why = losses[reason] ?? `reason ${reason}`;
    this.locks.get(number)?.lose(why);
    this.forget(number);
    this.settle(number, 'stolen');
  }

  private settle(number: number, outcome: Outcome): void {
    const waiting = this.waiting.get(number);
    this.waiting.delete(number);
    waiting?.settle(outcome);
  }

  /** @param reason why the connection was lost, or undefined if this program has closed it */
  private end(reason: CoterieError | undefined): void {
    const why = reason === undefined ? 'the client was closed' : reason.message;
    for (const lock of this.locks.values()) lock.lose(why, reason);
    this.locks.clear();
    this.workEnded?.();
    for (const number of [...this.waiting.keys()]) this.settle(number, 'ended');
    for (const leaders of this.watches.values()) leaders.end();
    this.watches.clear();
  }
}

/** The lock was lost already, or the connection has ended and the lock with it. */
function isGone(error: unknown): boolean {
  if (error instanceof ServiceError) return error.csError === CsError.NOT_EXIST;
  return error instanceof CoterieError && /^COTERIE_E_CLIENT_(LOST|CLOSED)$/.test(error.code);
}

export function modeName(mode: number): LockMode {
  return mode === Mode.shared ? 'shared' : 'exclusive';
}
