import {
  Clients,
  Cluster,
  CoterieError,
  CsError,
  Database,
  QuorumControl,
  Request,
  ServiceEngine,
  empty,
  inject,
  sameRing,
  type Client,
  type ConfigurationFault,
  type Engine,
  type Infer,
  type NodeId,
  type RingId,
  type SyncView,
  type Synchroniser,
} from '@coterie/sdk';
import { ExplanationText } from './explanation.js';
import { Primary, type PrimaryComponent } from './primary.js';
import {
  Model,
  NodelistNotification,
  Notification,
  ProviderType,
  Quorate,
  QuorumEvent,
  QuorumNotification,
  QuorumRequest,
  QuorumResponse,
  Track,
  TrackFlags,
} from './quorum-wire.js';

const PROVIDER = 'quorum.provider';

/** Describes which events a connection has asked for. `model` selects the version of libquorum's API. */
interface Tracker {
  model: number;
  tracking: boolean;
}

/** Tells clients which nodes are in the ring, and whether the ring is quorate (vsf_quorum.c). */
@ServiceEngine({ name: 'quorum', service: 3 })
export class QuorumEngine implements Engine {
  private readonly hasProvider: boolean;
  /** The last ring that was installed, even if its synchronisation did not finish. */
  private ring: RingId;
  private members: readonly NodeId[] = [];
  /** Whether the list of the nodes in {@link ring} has yet to be sent to the clients. */
  private isNodelistPending = false;
  /** The ring members in the most recent node list that was sent to the clients. */
  private settled: readonly NodeId[] = [];
  private joined: readonly NodeId[] = [];
  private left: readonly NodeId[] = [];

  readonly sync: Synchroniser = {
    init: (view) => this.install(view),
    process: () => 'done',
    activate: () => this.activate(),
    abort: () => undefined,
  };

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) private readonly clients: Clients<Tracker>,
    @inject(Database) private readonly database: Database,
    @inject(QuorumControl) private readonly control: QuorumControl,
    @inject(Primary) private readonly primary: PrimaryComponent,
  ) {
    this.ring = cluster.view.ring;
    this.hasProvider = database.get(PROVIDER) !== undefined;
    primary.onVerdict(() => this.broadcastVerdict());
  }

  check(): readonly ConfigurationFault[] {
    if (!this.hasProvider || this.control.provided) return [];
    const name = String(this.database.get(PROVIDER)?.value);
    const hint = name === 'votequorum' ? '; write corosync_votequorum' : '';
    const message = `quorum.provider names ${name}, which no installed engine provides${hint}`;
    return [{ code: 'COTERIE_E_QUORUM_PROVIDER', message, setting: PROVIDER }];
  }

  /** @throws CoterieError COTERIE_E_QUORUM_PROVIDER */
  start(): void {
    const [fault] = this.check();
    if (fault) throw new CoterieError(fault.code, fault.message);
    if (!this.hasProvider) {
      this.primary.announce({ quorate: true, ring: this.ring, members: [] });
    } else if (this.primary.explain === undefined) this.control.onSet(() => this.followProvider());
  }

  onConnect(client: Client<Tracker>): void {
    client.state = { model: 0, tracking: false };
  }

  @Request(QuorumRequest.quorate, empty, { readOnly: true, essential: true })
  quorate(_: undefined, client: Client<Tracker>): void {
    const quorate = this.primary.verdict.quorate ? 1 : 0;
    client.respond(QuorumResponse.quorate, CsError.OK, Quorate, { quorate });
  }

  @Request(QuorumRequest.trackStart, TrackFlags, { readOnly: true, essential: true })
  trackStart({ flags }: Infer<typeof TrackFlags>, client: Client<Tracker>): void {
    const tracker = client.state;
    if (flags & (Track.current | Track.changes)) {
      if (tracker.model === 1) this.sendNodelist(client, [], []);
      this.sendVerdict(client);
    }
    const already = tracker.tracking;
    if (flags & (Track.changes | Track.changesOnly)) tracker.tracking = true;
    client.respond(QuorumResponse.trackStart, already ? CsError.EXIST : CsError.OK);
  }

  /** Stops tracking. As in corosync, the response is OK even if the client was not tracking anything. */
  @Request(QuorumRequest.trackStop, empty, { readOnly: true, essential: true })
  trackStop(_: undefined, client: Client<Tracker>): void {
    client.state.tracking = false;
    client.respond(QuorumResponse.trackStop, CsError.OK);
  }

  @Request(QuorumRequest.type, empty, { readOnly: true, essential: true })
  type(_: undefined, client: Client<Tracker>): void {
    client.respond(QuorumResponse.type, CsError.OK, ProviderType, { type: this.hasProvider ? 1 : 0 });
  }

  @Request(QuorumRequest.modelType, Model, { readOnly: true, essential: true })
  modelType({ model }: Infer<typeof Model>, client: Client<Tracker>): void {
    const type = this.hasProvider ? 1 : 0;
    const known = model === 0 || model === 1;
    if (known) client.state.model = model;
    const error = known ? CsError.OK : CsError.INVALID_PARAM;
    client.respond(QuorumResponse.modelType, error, ProviderType, { type });
  }

  @Request(QuorumRequest.explain, empty, { readOnly: true, essential: true })
  explain(_: undefined, client: Client<Tracker>): void {
    const { quorate } = this.primary.verdict;
    const reason = this.hasProvider
      ? this.control.reason
      : 'there is no quorum provider: every partition is quorate';
    let explanation = this.primary.explanation() ?? { quorate, reason, changes: [] };
    const evidence = this.database.get(`runtime.ring.quarantined.${this.cluster.nodeId}`)?.value;
    // Suggest no changes for a quarantined node. The other nodes have a working majority, so any change that gave this
    // node quorum would split the cluster.
    if (evidence !== undefined && !explanation.quorate) {
      const why = `this node is quarantined, and rejoins the others once it is repaired: ${String(evidence)}`;
      explanation = { quorate: false, reason: why, changes: [] };
    }
    client.respond(QuorumResponse.explain, CsError.OK, ExplanationText, explanation);
  }

  dump(): unknown {
    return {
      provider: this.hasProvider,
      ring: this.ring,
      members: this.members,
      verdict: this.primary.verdict,
    };
  }

  /** Adopts the verdict of a provider that belongs to another plugin, and sends it to the clients. */
  private followProvider(): void {
    const { ring, members } = this;
    this.primary.adopt({ quorate: this.cluster.quorate, ring, members });
    this.broadcastVerdict();
  }

  private install(view: SyncView): void {
    this.ring = view.ring;
    this.members = view.members;
    this.isNodelistPending = true;
    const stayed = (nodeId: NodeId) =>
      view.transitional.includes(nodeId) && view.members.includes(nodeId) && this.settled.includes(nodeId);
    // A node that has left and returned since the last node list appears in both `left` and `joined`.
    this.left = this.settled.filter((nodeId) => !stayed(nodeId));
    this.joined = view.members.filter((nodeId) => !stayed(nodeId));
  }

  /**
   * Sends the node list. This runs before the provider's `activate`, because the provider has a higher service number.
   * Clients therefore receive the node list before the verdict.
   */
  private activate(): void {
    this.broadcastNodelist();
    if (!this.hasProvider) {
      this.primary.announce({ quorate: true, ring: this.ring, members: this.members });
    }
  }

  private broadcastNodelist(): void {
    if (!this.isNodelistPending) return;
    this.isNodelistPending = false;
    this.settled = this.members;
    for (const client of this.clients) {
      const { tracking, model } = client.state;
      if (tracking && model === 1) this.sendNodelist(client, this.joined, this.left);
    }
  }

  private broadcastVerdict(): void {
    // A loss of quorum is reported before synchronisation ends, but the node list must still precede the verdict.
    if (sameRing(this.primary.verdict.ring, this.ring)) this.broadcastNodelist();
    for (const client of this.clients) {
      if (client.state.tracking) this.sendVerdict(client);
    }
  }

  private sendVerdict(client: Client<Tracker>): void {
    const { quorate, ring, members } = this.primary.verdict;
    const flag = quorate ? 1 : 0;
    if (client.state.model === 0) {
      const { sequence } = ring;
      client.dispatch(QuorumEvent.notification, Notification, { quorate: flag, sequence, members });
    } else {
      client.dispatch(QuorumEvent.quorum, QuorumNotification, { quorate: flag, ring, members });
    }
  }

  private sendNodelist(client: Client<Tracker>, joined: readonly NodeId[], left: readonly NodeId[]): void {
    const { ring, members } = this;
    client.dispatch(QuorumEvent.nodelist, NodelistNotification, { ring, members, joined, left });
  }
}
