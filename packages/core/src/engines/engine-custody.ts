import { Votes, type NodeId, type Timer, type ViewChange } from '@coterie/contract';
import type { Custodian, Custody, CustodyVerdict } from '@coterie/contract/host';
import { EngineRecovery } from './engine-recovery.js';
import type { EngineStability } from './engine-stability.js';
import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';
import { FIRST_FREE_SERVICE } from './service-numbers.js';
import { fileOf, readOrRetry, stemOf } from './state-folder.js';

/** The defaults of `quorum.founding_timeout` and `quorum.handover_timeout`, in milliseconds. */
const FOUNDING_TIMEOUT_MS = 10_000;
const HANDOVER_TIMEOUT_MS = 20_000;
const HANDOVER_NOTICE_MS = 1000;
/** The interval at which a hand-over is polled, and the pause between two steps of a copy. */
const HANDOVER_POLL_MS = 5;
const COPY_SLICE_BYTES = 1024 * 1024;

/** Marks the line which says that a leaving node waits. */
export const HANDOVER_WAIT_CODE = 'handover-wait';

/** The SDK's `Custody` for one instance of an engine. */
export class EngineCustody implements Custody, RingFollower {
  readonly recovery: EngineRecovery;
  /** Why the file could not be read when the engine was constructed. */
  private unreadable: Error | undefined;
  private readonly removers: (() => void)[] = [];
  private ended = false;
  /** The ids of the voters. They are cached for each nodelist, because each batch of transactions asks. */
  private voters: { readonly nodes: object; readonly ids: readonly NodeId[] } | undefined;
  private votes: Votes | undefined;
  private handedOver: () => void = () => undefined;
  /** The custodian that hands the state over when the node leaves. */
  private leaver: Pick<Custodian, 'handOver'> | undefined;

  constructor(
    private readonly instance: Instance,
    private readonly stability: EngineStability,
  ) {
    this.recovery = new EngineRecovery(instance);
  }

  get listed(): readonly NodeId[] {
    const { nodes } = this.instance.nodelist;
    if (this.voters?.nodes !== nodes) {
      const ids = nodes.filter(({ votes }) => votes > 0).map(({ nodeId }) => nodeId);
      this.voters = { nodes, ids: ids.sort((a, b) => a - b) };
    }
    return this.voters.ids;
  }

  get speakers(): readonly NodeId[] {
    return this.instance.participation.speakers;
  }

  get regular(): boolean {
    const { transitional, synchronising } = this.instance.state;
    return !transitional && !synchronising;
  }

  get quorate(): boolean {
    return this.instance.state.foundQuorate;
  }

  get byMajority(): boolean {
    this.votes ??= this.instance.containers.provided(Votes);
    return this.votes?.count()?.byMajority ?? false;
  }

  get volatile(): boolean {
    return this.instance.volatile ?? false;
  }

  get founders(): readonly NodeId[] | undefined {
    const { participation, inventory, identity } = this.instance;
    if (participation.custodian?.voters.length !== 0) return undefined;
    return inventory.seen.awaited(stemOf(identity.name), participation.speakers);
  }

  get allPresent(): boolean | undefined {
    return allPresent(this.instance);
  }

  get foundingTimeout(): number {
    // The first voters of an engine may be a minority of the nodes, so a majority without them proves nothing.
    if (this.founders !== undefined) return Infinity;
    return (this.setting('founding_timeout') ?? FOUNDING_TIMEOUT_MS) || Infinity;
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
      return this.read();
    } catch (error) {
      this.unreadable = error as Error;
      return undefined;
    }
  }

  loadStore(): undefined {
    if (this.unreadable !== undefined) throw this.unreadable;
  }

  probeStore(): undefined {
    this.read();
  }

  save(bytes: Uint8Array, then: (saved: boolean) => void): void {
    const { storage, guard, stateKeys, participation } = this.instance;
    const done = (text: string | undefined): void => {
      if (this.ended) return;
      if (text && !participation.problems.has(this) && !participation.custodian?.dormant)
        guard.log.error(text);
      stateKeys.report(participation, this, text ? { kind: 'unwritable', text, serves: true } : undefined);
      guard.runReplicated('saving the voters', () => then(text === undefined), undefined);
    };
    storage.save(this.file('standing'), bytes).then(
      () => done(undefined),
      (error: unknown) => done(`cannot save its voters, so it does not vote: ${String(error)}`),
    );
  }

  follow(custodian: Custodian): void {
    const { state, nodelist, stateKeys, participation } = this.instance;
    participation.custodian = this.leaver = custodian;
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

  delayLeave(mayLeave: () => boolean): void {
    this.leaver = { handOver: mayLeave };
  }

  tell(verdict: CustodyVerdict): void {
    const { participation, guard } = this.instance;
    const before = participation.verdict;
    const { kind, reason, unready, voters } = verdict;
    const sameVoters = before?.voters.join() === voters.join();
    const level = this.levelOf(verdict);
    const isSame = before?.kind === kind && before.reason === reason && before.unready === unready;
    if (isSame && sameVoters && this.levelOf(before) === level) return;
    participation.verdict = verdict;
    // The first writable verdict comes before the state transfer begins, so only its end shows that it was in effect.
    if (before?.kind === 'writable' && kind !== 'writable' && participation.backlog === undefined)
      participation.wasWritable = true;
    const matters = participation.custodian?.dormant !== true;
    if (matters && kind === 'waiting' && participation.excluded === undefined)
      guard.log[level](`accepts no writes: it ${reason}`, { code: 'COTERIE_W_STATE_WAITS' });
    if (matters && !sameVoters && voters.length > 0)
      guard.log.info(`voters: ${voters.join(' ')}`, { event: 'voters' });
    this.judged();
  }

  /** Every node runs the built-in engines, so the short wait of one that nobody has written to is routine. */
  private levelOf({ unused }: CustodyVerdict): 'info' | 'warn' {
    const isBuiltIn = this.instance.identity.service < FIRST_FREE_SERVICE;
    return unused && isBuiltIn && this.foundingTimeout <= FOUNDING_TIMEOUT_MS ? 'info' : 'warn';
  }

  lost(reason: string): void {
    if (this.instance.participation.custodian?.dormant) return;
    this.instance.guard.log.warn(reason, { code: 'COTERIE_W_STATE_LOST' });
    this.instance.stateKeys.discarded(this.instance.identity.name, reason);
  }

  discarded(reason: string, copy: Iterable<Uint8Array>): void {
    const file = this.volatile ? undefined : this.file(`discarded-${Math.floor(this.wall())}`);
    const kept = file === undefined ? 'there is no folder for a copy' : `a copy goes to the file ${file}`;
    this.recovery.discarded(reason, kept);
    if (file !== undefined) this.keep(file, copy[Symbol.iterator]());
  }

  viewChanged({ members, joined }: ViewChange): void {
    const { verdict, custodian } = this.instance.participation;
    custodian?.stayedWith(members.filter((node) => !joined.includes(node)));
    if (verdict !== undefined) this.tell(undecided(verdict.voters));
  }

  synchronised(): void {
    this.ask('changed');
  }

  handOver(leftMs: number): Promise<void> | undefined {
    if (this.ask('handOver')) return undefined;
    const { clock, guard } = this.instance;
    const wanted = this.setting('handover_timeout') ?? HANDOVER_TIMEOUT_MS;
    // An operator who has raised the timeout prefers the state to the stop's deadline.
    const limit = wanted > HANDOVER_TIMEOUT_MS ? wanted : Math.min(wanted, leftMs);
    const deadline = clock.now() + limit;
    let noticeAt = clock.now() + HANDOVER_NOTICE_MS;
    return new Promise((resolve) => {
      this.handedOver = resolve;
      const timer = this.timer(() => {
        if (this.ask('handOver')) return resolve();
        if (clock.now() > noticeAt) {
          noticeAt = Infinity;
          guard.log.info(
            `stays until another node has its state, for at most ${limit} ms (quorum.handover_timeout)`,
            { code: HANDOVER_WAIT_CODE, ms: limit },
          );
        }
        if (clock.now() < deadline) return timer.start(HANDOVER_POLL_MS);
        guard.log.warn(`leaves before it has handed over its state: ${limit} ms have passed`, {
          code: 'COTERIE_W_STATE_HANDOVER',
        });
        resolve();
      });
      timer.start(HANDOVER_POLL_MS);
    });
  }

  end(): void {
    this.ended = true;
    for (const remove of this.removers.splice(0)) remove();
    this.handedOver();
  }

  /** Called when the verdict may have changed. */
  private judged(): void {
    const { cluster, guard, stateKeys, clientRouter } = this.instance;
    cluster.judged((call) => guard.runLocal('a listener of quorum', call, undefined));
    this.stability.judged();
    stateKeys.update();
    clientRouter.resume();
  }

  private setting(name: string): number | undefined {
    const found = Number(this.instance.database.get(`quorum.${name}`)?.value);
    return Number.isFinite(found) ? found : undefined;
  }

  private ask(what: 'changed' | 'force' | 'handOver'): boolean {
    const { custodian, suspended, excluded } = this.instance.participation;
    const takesPart = what === 'force' ? suspended === excluded : (suspended ?? excluded) === undefined;
    const asked: Partial<Custodian> | undefined = what === 'handOver' ? this.leaver : custodian;
    if (asked === undefined || this.ended || !takesPart) return true;
    return this.instance.guard.runReplicated(`replication (${what})`, () => asked[what]!() !== false, true);
  }

  private read(): Uint8Array | undefined {
    return readOrRetry(() => this.instance.storage.read(this.file('standing')));
  }

  private file(suffix: string): string {
    return fileOf(this.instance.identity.name, this.instance.state.nodeId, suffix);
  }

  private keep(file: string, copy: Iterator<Uint8Array>): void {
    const { storage, guard } = this.instance;
    const parts: Uint8Array[] = [];
    const timer = this.timer(() => {
      for (let bytes = 0, next = copy.next(); next.done !== true; next = copy.next()) {
        parts.push(next.value);
        bytes += next.value.length;
        if (bytes >= COPY_SLICE_BYTES) return timer.start(HANDOVER_POLL_MS);
      }
      storage
        .save(file, Buffer.concat(parts))
        .catch((error: unknown) => guard.log.error(`cannot keep the discarded state: ${String(error)}`));
    });
    timer.start(0);
  }
}

/** See the SDK's `Custody.allPresent`. */
export function allPresent({
  discovers,
  nodelist,
  state,
}: Pick<Instance, 'discovers' | 'nodelist' | 'state'>): boolean | undefined {
  return discovers ? nodelist.nodes.every(({ nodeId }) => state.view.members.includes(nodeId)) : undefined;
}

function undecided(voters: readonly NodeId[]): CustodyVerdict {
  return { kind: 'pending', reason: 'waits for the members to agree', voters };
}
