import {
  type Client,
  Cluster,
  ConfigurationEditor,
  CsError,
  Database,
  Delivery,
  empty,
  type Engine,
  type Infer,
  inject,
  Logger,
  type NodeId,
  Outbox,
  Request,
  ServiceEngine,
  type Synchroniser,
  type Timer,
  Timers,
  value,
  Votes,
} from '@coterie/sdk';
import { CATCHING_UP, isAdministrator } from '@coterie/sdk/host';
import { Coordinator } from './coordinator.js';
import './errors.js';
import { Offers } from './offers.js';
import { Peers } from './peers.js';
import { Replica, refused } from './replica.js';
import { stampOf } from './stamp.js';
import {
  AdminMessage,
  AdminRequest,
  ApplyAnswer,
  ApplyRequest,
  Cancel,
  LocalFile,
  NodeState,
  Proposal,
  SERVICE,
  Stop,
  Vote,
} from './wire.js';

/** Milliseconds after a change of the file until it is read, in which an editor finishes writing. */
const DEBOUNCE_MS = 100;
/** Milliseconds that an outdated node waits for the newer file. */
const CATCH_UP_TIMEOUT_MS = 30_000;
/** In place of the coordinator of a file that has not come over the ring. */
const OUTSIDE = 0;

/** Installs corosync.conf on all members, hands it to those that have missed it, and compares their settings. */
@ServiceEngine({ name: 'admin', service: SERVICE })
export class AdminEngine implements Engine {
  /** False in a member of a program, which has no file. */
  readonly active: boolean;
  readonly sync: Synchroniser;
  private readonly replica: Replica;
  private readonly peers: Peers;
  private readonly coordinator: Coordinator;
  private readonly offers: Offers;
  private readonly debounce: Timer;
  private readonly catchUpTimer: Timer;
  /** The apply for which this node has staged a file. */
  private prepared: { readonly coordinator: NodeId; readonly round: number } | undefined;
  private unwatch: (() => void) | undefined;
  /** The last state that this node has sent, as JSON. */
  private announced = '';

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Database) private readonly database: Database,
    @inject(Outbox) private readonly outbox: Outbox,
    @inject(Timers) timers: Timers,
    @inject(Logger) private readonly log: Logger,
    @inject(ConfigurationEditor, { optional: true }) private readonly editor?: ConfigurationEditor,
    @inject(Votes, { optional: true }) votes?: Votes,
  ) {
    this.active = editor !== undefined;
    const replica = (this.replica = new Replica(cluster.nodeId, editor as ConfigurationEditor, log));
    const peers = (this.peers = new Peers(cluster, database));
    this.coordinator = new Coordinator({ cluster, outbox, timers, votes, peers, replica });
    const received = (text: string): void => this.offered(text);
    this.offers = new Offers({ cluster, database, timers, log, peers, replica, received });
    this.debounce = timers.timer(() => void replica.refresh().then(() => this.announce()));
    this.catchUpTimer = timers.timer(() => this.stopCatchingUp());
    this.sync = this.synchroniser();
  }

  start(): void {
    if (this.editor?.keyFile !== undefined) this.offers.start();
    this.unwatch = this.editor?.onChange(() => {
      this.debounce.start(DEBOUNCE_MS);
    });
  }

  stop(): void {
    this.offers.stop();
    this.unwatch?.();
  }

  @Request(AdminRequest.read, empty)
  read(_: undefined, client: Client): void {
    if (!isAdministrator(client)) return client.respond(AdminRequest.read, CsError.ACCESS);
    client.respond(AdminRequest.read, CsError.OK, LocalFile, this.replica.file);
  }

  @Request(AdminRequest.apply, ApplyRequest, { flowControl: true, confidential: true })
  apply({ text, ...options }: Infer<typeof ApplyRequest>, client: Client): void {
    if (!isAdministrator(client)) return client.respond(AdminRequest.apply, CsError.ACCESS);
    if (this.prepared !== undefined) return client.respond(AdminRequest.apply, CsError.TRY_AGAIN);
    void this.coordinator.begin(text, options, (answer) => {
      if (answer === undefined) client.respond(AdminRequest.apply, CsError.TRY_AGAIN);
      else client.respond(AdminRequest.apply, CsError.OK, ApplyAnswer, answer);
    });
  }

  @Request(AdminRequest.stop, Stop, { flowControl: true })
  stopNode({ node }: Infer<typeof Stop>, client: Client): void {
    const runs = this.cluster.view.members.includes(node) && !this.peers.foreign.includes(node);
    if (!runs) return client.respond(AdminRequest.stop, CsError.NOT_EXIST);
    const sent = this.cluster.multicast(AdminMessage.stop, Stop, { node });
    client.respond(AdminRequest.stop, sent ? CsError.OK : CsError.TRY_AGAIN);
  }

  @Delivery(AdminMessage.state, NodeState)
  onState(state: NodeState, from: NodeId): void {
    if (state.ring !== undefined && state.ring !== this.cluster.view.ring.sequence) return;
    if (!this.cluster.view.members.includes(from)) return;
    this.peers.set(from, state);
    if (state.ring === undefined) this.peers.publish();
  }

  @Delivery(AdminMessage.propose, Proposal)
  onPropose(proposal: Proposal, coordinator: NodeId): void {
    const { round, text } = proposal;
    const stamp = stampOf(text);
    // The change of the ring has cancelled it.
    if (stamp?.ring !== this.cluster.view.ring.sequence) return;
    const vote = (verdict: Omit<Vote, 'coordinator' | 'round'>): void =>
      this.outbox.send(AdminMessage.vote, Vote, { ...verdict, coordinator, round });
    if (this.prepared !== undefined || !this.replica.lacks(stamp))
      return vote(refused('another change of the file is in progress: try again'));
    this.prepared = { coordinator, round };
    void this.replica.prepare(proposal).then(vote);
  }

  @Delivery(AdminMessage.vote, Vote)
  onVote(vote: Vote, from: NodeId): void {
    this.coordinator.voted(from, vote);
  }

  @Delivery(AdminMessage.cancel, Cancel)
  onCancel({ round }: Infer<typeof Cancel>, from: NodeId): void {
    if (this.prepared?.coordinator === from && this.prepared.round === round) this.abort();
  }

  /** Safe delivery, so that a node that is removed has the message before the others cut it off. */
  @Delivery(AdminMessage.install, Proposal, { when: 'safe' })
  onInstall(proposal: Proposal, coordinator: NodeId): void {
    const { round, text } = proposal;
    if (this.prepared?.coordinator === coordinator && this.prepared.round === round)
      this.prepared = undefined;
    const stamp = stampOf(text);
    if (stamp !== undefined && this.replica.lacks(stamp)) return void this.install(proposal, coordinator);
    if (round === 0) return;
    const verdict = this.replica.text === text ? refused() : refused('it has a newer file');
    this.outbox.send(AdminMessage.installed, Vote, { ...verdict, coordinator, round });
  }

  @Delivery(AdminMessage.installed, Vote)
  onInstalled(vote: Vote, from: NodeId): void {
    this.coordinator.installed(from, vote);
  }

  @Delivery(AdminMessage.stop, Stop)
  onStop({ node }: Infer<typeof Stop>, from: NodeId): void {
    if (node === this.cluster.nodeId) void this.replica.markRemoved().then(() => this.leave(from));
  }

  private leave(remover: NodeId): void {
    const by = remover === OUTSIDE ? ' while it was absent' : ` by node ${remover}`;
    this.cluster.shutdown(`removed from the cluster${by}`, 'asked');
  }

  private offered(text: string): void {
    const stamp = stampOf(text);
    if (stamp === undefined || this.prepared !== undefined || !this.replica.lacks(stamp)) return;
    void this.install({ round: 0, text, overrideOwner: false }, OUTSIDE);
  }

  private async install(proposal: Proposal, coordinator: NodeId): Promise<void> {
    const { round } = proposal;
    const { nodeId } = this.cluster;
    const source = coordinator === OUTSIDE ? 'the ring with quorum' : `node ${coordinator}`;
    this.log.info(`${source} has ${round === 0 ? 'a newer' : 'applied a new'} configuration`);
    const verdict = { ...(await this.replica.install(proposal)), coordinator, round };
    const removed = verdict.unlisted === true;
    this.announce();
    if (removed) this.coordinator.installed(nodeId, verdict);
    else if (round !== 0) this.outbox.send(AdminMessage.installed, Vote, verdict);
    if (removed) this.leave(coordinator);
    else if (!this.replica.installing && !this.cluster.synchronising) this.stopCatchingUp();
  }

  private synchroniser(): Synchroniser {
    let told = false;
    return {
      init: ({ transitional }) => {
        told = false;
        this.abort();
        this.peers.clear();
        this.coordinator.ringChanged([this.cluster.nodeId, ...transitional]);
        this.catchUpTimer.stop();
        this.database.set(CATCHING_UP, value.u8(1));
      },
      process: () => {
        if (told) return 'done';
        const { state } = this.replica;
        told = this.cluster.multicast(AdminMessage.state, NodeState, {
          ...state,
          ring: this.cluster.view.ring.sequence,
        });
        if (told) this.announced = JSON.stringify(state);
        return told ? 'done' : 'again';
      },
      activate: () => this.catchUp(),
      abort: () => undefined,
    };
  }

  /** All members know all states now, and pick the same one to hand the newest file out. */
  private catchUp(): void {
    const { peers, replica } = this;
    const { newest } = peers;
    peers.publish();
    if (newest?.node === this.cluster.nodeId && peers.anyLacks(newest.stamp))
      this.outbox.send(AdminMessage.install, Proposal, {
        round: 0,
        text: replica.text,
        overrideOwner: false,
      });
    if (replica.installing || (newest !== undefined && replica.lacks(newest.stamp)))
      this.catchUpTimer.start(CATCH_UP_TIMEOUT_MS);
    else this.stopCatchingUp();
  }

  private stopCatchingUp(): void {
    this.catchUpTimer.stop();
    if (this.database.get(CATCHING_UP) !== undefined) this.database.delete(CATCHING_UP);
  }

  private announce(): void {
    const { state } = this.replica;
    if (this.announced === JSON.stringify(state)) return;
    this.announced = JSON.stringify(state);
    this.outbox.send(AdminMessage.state, NodeState, state);
  }

  private abort(): void {
    if (this.prepared !== undefined) this.replica.discard();
    this.prepared = undefined;
  }
}
