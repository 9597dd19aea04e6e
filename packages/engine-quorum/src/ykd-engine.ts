import {
  Cluster,
  CoterieError,
  Delivery,
  Logger,
  Nodelist,
  Outbox,
  QuorumControl,
  ServiceEngine,
  Storage,
  inject,
  sameRing,
  type Engine,
  type Infer,
  type NodeId,
  type RingId,
  type SyncView,
  type Synchroniser,
} from '@coterie/sdk';
import { Primary, type PrimaryComponent } from './primary.js';
import { Attempt, MAX_AMBIGUOUS, StateOf, StateText, YkdMessage } from './ykd-wire.js';
import { mayBePrimary, nextSession, type Session, type YkdState } from './ykd.js';

const FILE = 'ykd.json';

/**
 * A quorum provider that uses dynamic voting. A majority of the last primary component becomes the next primary
 * component, even if only a few nodes of the cluster remain. All nodes in the ring must run this engine.
 *
 * A node saves each session to disk before it announces that it takes part, so a restart cannot lead to two primary
 * components. corosync's ykd keeps this state only in memory.
 */
@ServiceEngine({ name: 'ykd', service: 73 })
export class YkdEngine implements Engine {
  readonly active: boolean;
  private readonly outbox: Outbox;
  private state: YkdState;
  private view: SyncView | undefined;
  private states = new Map<NodeId, YkdState>();
  private attempts = new Set<NodeId>();
  /** The session that this node tries to form, if any. */
  private session: Session | undefined;
  private reason = 'no ring has been synchronised yet';

  readonly sync: Synchroniser = {
    init: (view) => this.install(view),
    process: () => (this.outbox.flush() ? 'done' : 'again'),
    activate: () => this.decide(),
    abort: () => undefined,
  };

  /** @throws CoterieError COTERIE_E_STATE_READ */
  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Nodelist) nodelist: Nodelist,
    @inject(Storage) private readonly storage: Storage,
    @inject(Outbox) outbox: Outbox,
    @inject(Logger) private readonly log: Logger,
    @inject(QuorumControl) control: QuorumControl,
    @inject(Primary) private readonly primary: PrimaryComponent,
  ) {
    this.active = control.provide('corosync_ykd');
    this.outbox = outbox.duringSync;
    const all = nodelist.nodes.map(({ nodeId }) => nodeId);
    const members = all.length > 0 ? all : [cluster.nodeId];
    this.state = { id: 0, lastPrimary: { id: 0, members }, ambiguous: [] };
    if (!this.active) return;
    const known = this.load();
    // Save the state now, because the first write reserves the disk space for all later writes.
    if (known !== undefined) void this.save((this.state = known));
    primary.explain = () => ({ quorate: primary.verdict.quorate, reason: this.reason, changes: [] });
    primary.quorateWithout = (nodes) => {
      const staying = cluster.view.members.filter((id) => !nodes.includes(id));
      return mayBePrimary(this.state, staying);
    };
    control.forecast?.({
      possible: (nodes) => mayBePrimary(this.state, nodes),
      resign: (nodes) => void primary.cutOff(cluster.view.ring, nodes),
    });
  }

  start(): void {
    if (this.active) this.announce(false);
  }

  dump(): unknown {
    return { ...this.state, session: this.session, reason: this.reason };
  }

  @Delivery(YkdMessage.state, StateOf)
  onState({ ring, state }: Infer<typeof StateOf>, from: NodeId): void {
    if (this.view !== undefined && sameRing(ring, this.view.ring)) this.states.set(from, state);
  }

  @Delivery(YkdMessage.attempt, Attempt)
  onAttempt({ ring, session }: Infer<typeof Attempt>, from: NodeId): void {
    if (this.view === undefined || !sameRing(ring, this.view.ring) || session !== this.session?.id) return;
    this.attempts.add(from);
    if (this.view.members.some((nodeId) => !this.attempts.has(nodeId))) return;
    this.state = { id: session, lastPrimary: this.session, ambiguous: [] };
    this.session = undefined;
    // If this write fails, the session stays ambiguous on disk, which is just as safe.
    void this.save(this.state);
    this.reason = `all members have formed session ${session}`;
    this.announce(true);
  }

  private install(view: SyncView): void {
    this.view = view;
    if (!mayBePrimary(this.state, view.members)) this.primary.tooSmall(view);
    this.states.clear();
    this.attempts.clear();
    this.session = undefined;
    this.outbox.send(YkdMessage.state, StateOf, { ring: view.ring, state: this.state });
  }

  /**
   * Decides whether to attempt a session. By now, every ring member that runs this engine has sent its state, so all of
   * them reach the same decision.
   */
  private decide(): void {
    const { view, states } = this;
    if (view === undefined) return;
    const silent = view.members.filter((nodeId) => !states.has(nodeId));
    const session = silent.length > 0 ? undefined : nextSession([...states.values()], view.members);
    if (silent.length > 0) {
      this.reason = `nodes ${silent.join(' ')} do not run this provider`;
      this.log.warn(this.reason);
    } else if (session === undefined) {
      this.reason = `these members hold no majority of ${describe([...states.values()])}`;
    }
    if (session === undefined) return this.announce(false);
    void this.attempt(session, view.ring);
  }

  /**
   * Saves the session, and then announces that this node takes part in it. The order matters, because the other nodes
   * rely on the announcement even if this node restarts.
   */
  private async attempt(session: Session, ring: RingId): Promise<void> {
    const { lastPrimary, ambiguous } = this.state;
    if (ambiguous.length >= MAX_AMBIGUOUS) {
      this.reason = `${MAX_AMBIGUOUS} sessions are ambiguous`;
      return this.announce(false);
    }
    const before = this.state;
    const begun = { id: session.id, lastPrimary, ambiguous: [...ambiguous, session] };
    this.state = begun;
    this.session = session;
    const saved = await this.save(begun);
    if (!saved && this.state === begun) this.state = before;
    // The ring has changed in the meantime.
    if (this.session !== session) return;
    if (saved) {
      this.outbox.send(YkdMessage.attempt, Attempt, { ring, session: session.id });
      return;
    }
    this.session = undefined;
    this.reason = 'the session could not be written to the disk';
    this.announce(false);
  }

  private announce(quorate: boolean): void {
    const { ring, members } = this.view ?? this.cluster.view;
    this.primary.announce({ quorate, ring, members });
  }

  private load(): YkdState | undefined {
    const bytes = this.storage.read(FILE);
    if (bytes === undefined) return undefined;
    const state = StateText.decode(
      new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
      0,
      bytes.length,
    );
    if (state.ok) return state.value;
    throw new CoterieError('COTERIE_E_STATE_READ', `${FILE} of the state folder: ${state.reason}`);
  }

  private async save(state: YkdState): Promise<boolean> {
    const bytes = new Uint8Array(StateText.size(state));
    StateText.encode(state, new DataView(bytes.buffer), 0);
    try {
      await this.storage.save(FILE, bytes);
      return true;
    } catch (error) {
      this.log.error(`${FILE} could not be written`, { error });
      return false;
    }
  }
}

function describe(states: readonly YkdState[]): string {
  const sessions = states.flatMap(({ lastPrimary, ambiguous }) => [lastPrimary, ...ambiguous]);
  const latest = new Map(sessions.map(({ id, members }) => [id, members]));
  const [id, members] = [...latest].sort(([a], [b]) => b - a)[0]!;
  return `session ${id} (${members.join(' ')}) or one before it`;
}
