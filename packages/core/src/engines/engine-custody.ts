import { Votes, type NodeId, type Timer } from '@coterie/sdk';
import type { Custodian, Custody, CustodyVerdict } from '@coterie/sdk/internal';
import type { EngineStability } from './engine-stability.js';
import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';

/** The defaults of `quorum.founding_timeout` and `quorum.handover_timeout`, in milliseconds. */
const FOUNDING_TIMEOUT = 10_000;
const HANDOVER_TIMEOUT = 20_000;
/** Milliseconds between two looks at a hand-over, and between two steps of a copy. */
const LOOK = 5;
const COPIED_AT_ONCE = 1024 * 1024;

/** The SDK's `Custody` for one instance of an engine. */
export class EngineCustody implements Custody, RingFollower {
  private custodian: Custodian | undefined;
  private readonly removers: (() => void)[] = [];
  private failing = false;
  private ended = false;
  private handedOver: () => void = () => undefined;

  constructor(
    private readonly instance: Instance,
    private readonly stability: EngineStability,
  ) {}

  get listed(): readonly NodeId[] {
    const voting = this.instance.nodelist.nodes.filter(({ votes }) => votes > 0);
    return voting.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  }

  get speakers(): readonly NodeId[] {
    return this.instance.participation.speakers;
  }

  get quorate(): boolean {
    return this.instance.state.foundQuorate;
  }

  get byMajority(): boolean {
    return this.instance.containers.provided(Votes)?.count()?.byMajority ?? false;
  }

  get volatile(): boolean {
    return this.instance.volatile ?? false;
  }

  get foundingTimeout(): number {
    return (this.setting('founding_timeout') ?? FOUNDING_TIMEOUT) || Infinity;
  }

  wall(): number {
    return this.instance.clock.wall();
  }

  nonce(): number {
    return 1 + this.instance.random.below(0xffffffff);
  }

  timer(expire: () => void): Timer {
    return this.instance.timers.timer(expire);
  }

  load(): Uint8Array | undefined {
    try {
      return this.instance.storage.read(this.file('standing'));
    } catch (error) {
      this.instance.guard.log.error(`cannot read its voters: ${String(error)}`);
      return undefined;
    }
  }

  save(bytes: Uint8Array, then: (saved: boolean) => void): void {
    const { storage, guard } = this.instance;
    const done = (saved: boolean) => {
      this.failing = !saved;
      if (!this.ended) guard.runReplicated('saving the voters', () => then(saved), undefined);
    };
    storage.save(this.file('standing'), bytes).then(
      () => done(true),
      (error: unknown) => {
        if (!this.failing) guard.log.error(`cannot save its voters, so it does not vote: ${String(error)}`);
        done(false);
      },
    );
  }

  follow(custodian: Custodian): void {
    const { state, nodelist, stateKeys, participation } = this.instance;
    this.custodian = custodian;
    participation.verdict = undecided([]);
    state.onSet(() => {
      if (this.ended) return;
      this.ask('changed');
      this.judged();
    });
    this.removers.push(
      nodelist.onReload(() => this.ask('changed')),
      stateKeys.onForce(() => this.ask('force')),
    );
  }

  tell(verdict: CustodyVerdict): void {
    const { participation, guard } = this.instance;
    const before = participation.verdict;
    const { kind, reason, voters } = verdict;
    const sameVoters = before?.voters.join() === voters.join();
    if (before?.kind === kind && before.reason === reason && sameVoters) return;
    participation.verdict = verdict;
    if (kind === 'waiting')
      guard.log.warn(`accepts no writes: it ${reason}`, { code: 'COTERIE_W_STATE_WAITS' });
    if (!sameVoters && voters.length > 0) guard.log.info(`voters: ${voters.join(' ')}`);
    this.judged();
  }

  lost(reason: string): void {
    this.instance.guard.log.warn(reason, { code: 'COTERIE_W_STATE_LOST' });
    this.instance.stateKeys.discarded(this.instance.identity.name, reason);
  }

  discarded(reason: string, copy: Iterable<Uint8Array>): void {
    const { guard, stateKeys, identity } = this.instance;
    const file = this.volatile ? undefined : this.file(`discarded-${Math.floor(this.wall())}`);
    const kept = file === undefined ? 'there is no folder for a copy' : `a copy goes to the file ${file}`;
    const message = `this node discards its state, because ${reason}; ${kept}`;
    guard.log.error(message, { code: 'COTERIE_E_STATE_DISCARDED' });
    stateKeys.discarded(identity.name, message);
    if (file !== undefined) this.keep(file, copy[Symbol.iterator]());
  }

  viewChanged(): void {
    const { verdict } = this.instance.participation;
    if (verdict !== undefined) this.tell(undecided(verdict.voters));
  }

  synchronised(): void {
    this.ask('changed');
  }

  handOver(): Promise<void> | undefined {
    if (this.ask('handOver')) return undefined;
    const { clock, guard } = this.instance;
    const limit = this.setting('handover_timeout') ?? HANDOVER_TIMEOUT;
    const deadline = clock.now() + limit;
    return new Promise((resolve) => {
      this.handedOver = resolve;
      const timer = this.timer(() => {
        if (this.ask('handOver')) return resolve();
        if (clock.now() < deadline) return timer.start(LOOK);
        guard.log.warn(`leaves before it has handed over its state: ${limit} ms have passed`, {
          code: 'COTERIE_W_STATE_HANDOVER',
        });
        resolve();
      });
      timer.start(LOOK);
    });
  }

  end(): void {
    this.ended = true;
    this.custodian = undefined;
    for (const remove of this.removers.splice(0)) remove();
    this.handedOver();
  }

  /** The verdict may have changed. */
  private judged(): void {
    const { cluster, guard, stateKeys, clientRouter } = this.instance;
    cluster.judged((call) => guard.runLocal('a listener of quorum', call, undefined));
    this.stability.judged();
    stateKeys.update();
    clientRouter.resume();
  }

  /** A number of the section `quorum`. */
  private setting(name: string): number | undefined {
    const found = Number(this.instance.database.get(`quorum.${name}`)?.value);
    return Number.isFinite(found) ? found : undefined;
  }

  private ask(what: keyof Custodian): boolean {
    const { custodian } = this;
    if (custodian === undefined || this.instance.participation.suspended !== undefined) return true;
    return this.instance.guard.runReplicated(
      `replication (${what})`,
      () => custodian[what]() !== false,
      true,
    );
  }

  /** With the node id, as the file with the ring id: several nodes may share a folder. */
  private file(kind: string): string {
    return `${this.instance.identity.name.replace(/[^\w-]/g, '_')}_${this.instance.state.nodeId}.${kind}`;
  }

  private keep(file: string, copy: Iterator<Uint8Array>): void {
    const { storage, guard } = this.instance;
    const parts: Uint8Array[] = [];
    const timer = this.timer(() => {
      for (let bytes = 0, next = copy.next(); next.done !== true; next = copy.next()) {
        parts.push(next.value);
        bytes += next.value.length;
        if (bytes >= COPIED_AT_ONCE) return timer.start(LOOK);
      }
      storage
        .save(file, Buffer.concat(parts))
        .catch((error: unknown) => guard.log.error(`cannot keep the discarded state: ${String(error)}`));
    });
    timer.start(0);
  }
}

function undecided(voters: readonly NodeId[]): CustodyVerdict {
  return { kind: 'pending', reason: 'waits for the members to agree', voters };
}
