import type { HeldLock, Locks, NodeId, Timer, Timers } from '@coterie/sdk';
import type { Lease } from '../lease.js';
import type { Supervision, SupervisionPorts } from '../supervision/supervision.js';
import type { Probation } from './probation.js';
import { Role } from './ring-messages.js';
import type { Roster } from './roster.js';
import { GRACE_MS, TAKEOVER_DELAY_MS } from './timing.js';

const RETRY_MS = 5000;

/** This node's copy of a singleton program, which competes with the copies on other nodes for the program's lock. */
export interface Candidate {
  readonly name: string;
  readonly supervision: Supervision;
  readonly log: SupervisionPorts['log'];
  /** Returns the name of a program that this program is still waiting for, if there is one. */
  dependency(): string | undefined;
  /** Called when {@link Singleton.status} may have changed. */
  changed(): void;
}

export interface SingletonPorts {
  readonly locks: Locks;
  readonly timers: Timers;
  readonly lease: Lease;
  readonly roster: Roster;
  readonly probation: Probation;
  announce(role: number): void;
  confirmEnd(): void;
}

/** One period in which this node holds the lock, from its grant to its release. */
interface Term {
  readonly lock: HeldLock;
  readonly release: () => void;
  /** Whether the program has ended on the node that held the lock before, or the deadline for ending it has passed. */
  exclusive: boolean;
  /** Whether another node may have acquired the lock by now. */
  lost: boolean;
  /** Set when the program is asked to stop. Resolves when the lock has been released. */
  ending?: Promise<void>;
}

/** Runs a program on this node for as long as this node holds the program's lock. */
export class Singleton {
  role: number = Role.none;
  private readonly takeover: Timer;
  private readonly retry: Timer;
  private wanted = false;
  private request: AbortController | undefined;
  private term: Term | undefined;

  constructor(
    readonly program: Candidate,
    private readonly ports: SingletonPorts,
  ) {
    this.takeover = ports.timers.timer(() => this.run());
    this.retry = ports.timers.timer(() => this.reconsider());
  }

  get mayRun(): boolean {
    return this.term?.exclusive === true && this.term.ending === undefined && this.ports.lease.valid;
  }

  get leaseUntil(): number {
    return this.term?.lost === false ? this.ports.lease.until : 0;
  }

  get variables(): Record<string, string> {
    return { COTERIE_LOCK_FENCE: `${this.term?.lock.fence}` };
  }

  /** The fields that the program's record shows in addition to, or instead of, the state of the local process. */
  get status(): { node?: NodeId; state?: string; reason?: string } {
    const { roster } = this.ports;
    const { name } = this.program;
    const [node] = roster.holders(name);
    const place = node === undefined ? {} : { node };
    if (!this.wanted || this.term?.exclusive) return place;
    const dependency = this.program.dependency();
    let reason = 'it waits for its lock, which needs quorum';
    if (this.term !== undefined) reason = 'it waits for the deadline of its predecessor';
    else if (dependency !== undefined) reason = `it waits for ${dependency}`;
    else if (node !== undefined)
      reason =
        roster.roleOf(name, node) === Role.running ? `it runs on node ${node}` : `node ${node} has its lock`;
    return { ...place, state: 'standby', reason };
  }

  start(): void {
    this.wanted = true;
    this.program.supervision.forgetFailure();
    if (this.mayRun) this.program.supervision.start();
    this.reconsider();
    this.program.changed();
  }

  /** Stops the program on this node, so that another node can take it over. */
  async stop(): Promise<void> {
    this.retire();
    await this.resign();
  }

  /** Withdraws from the lock's queue, so that this node is not granted the lock again. */
  retire(): void {
    this.wanted = false;
    this.reconsider();
    this.program.changed();
  }

  /**
   * Moves this node to the end of the lock's queue. If this node holds the lock, returns a promise that resolves when
   * the lock has been released.
   */
  requeue(): Promise<void> | undefined {
    this.withdraw();
    const ending = this.resign();
    this.reconsider();
    return ending;
  }

  /**
   * Stops the program and requests the lock again. Call this when the lock, or a grant that has not arrived yet, can no
   * longer be trusted.
   */
  lose(why: string): void {
    const { supervision, log } = this.program;
    if (this.term?.lost === false) {
      log.warn(why);
      this.term.lost = true;
      void supervision.stop(GRACE_MS);
      supervision.extendLease();
    }
    void this.requeue();
  }

  /** Requests the lock or withdraws the request, depending on the program's state, and announces any change of role. */
  reconsider(): void {
    const { supervision } = this.program;
    if (this.mayRun && supervision.phase === 'failed') {
      this.wanted = false;
      void this.resign();
    }
    const eligible =
      this.wanted && this.term === undefined && !this.retry.running && !this.ports.probation.holdsBack;
    if (!eligible || this.program.dependency() !== undefined) this.withdraw();
    else if (this.request === undefined) this.enqueue();
    let role: number = this.request === undefined ? Role.none : Role.standby;
    if (this.term !== undefined) role = supervision.process === undefined ? Role.holding : Role.running;
    if (role === this.role) return;
    this.role = role;
    this.ports.announce(role);
    this.program.changed();
  }

  private enqueue(): void {
    const { name, log } = this.program;
    const { signal } = (this.request = new AbortController());
    this.ports.locks
      .request(`sam/${name}`, (lock) => (signal.aborted ? undefined : this.hold(lock)), { signal })
      .catch((error: unknown) => {
        if (signal !== this.request?.signal) return;
        log.warn(`its lock was refused: ${String(error)}; retrying in ${RETRY_MS} ms`);
        this.retry.start(RETRY_MS);
        this.reconsider();
      });
  }

  private withdraw(): void {
    this.request?.abort();
    this.request = undefined;
  }

  private hold(lock: HeldLock): Promise<void> {
    return new Promise((release) => {
      const { name, log } = this.program;
      this.request = undefined;
      this.term = { lock, release, exclusive: false, lost: false };
      const lost = (): void => {
        if (this.term?.lock === lock) this.lose((lock.signal.reason as Error).message);
      };
      if (lock.signal.aborted) return lost();
      lock.signal.addEventListener('abort', lost, { once: true });
      log.info(`this node has its lock, with the fencing token ${lock.fence}`);
      this.reconsider();
      if (this.ports.roster.takeVacancy(name)) this.run();
      else this.takeover.start(TAKEOVER_DELAY_MS);
    });
  }

  private run(): void {
    this.term!.exclusive = true;
    this.program.supervision.start();
  }

  /** Stops the program, and releases the lock when the program has ended. */
  private resign(): Promise<void> | undefined {
    const { term } = this;
    if (term === undefined) return undefined;
    this.takeover.stop();
    return (term.ending ??= this.program.supervision.stop().then(() => {
      if (term.exclusive && !term.lost && this.ports.lease.valid) this.ports.confirmEnd();
      this.term = undefined;
      term.release();
      this.reconsider();
    }));
  }
}
