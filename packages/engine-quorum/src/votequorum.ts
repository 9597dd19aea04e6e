import {
  Clients,
  Cluster,
  CoterieError,
  CsError,
  Database,
  Delivery,
  Logger,
  Nodelist,
  Outbox,
  QuorumControl,
  Request,
  ServiceEngine,
  Storage,
  Timers,
  empty,
  inject,
  value,
  type Client,
  type ConfigurationFault,
  type Engine,
  type Infer,
  type NodeId,
  type SyncView,
  type Synchroniser,
  type Timer,
} from '@coterie/sdk';
import { loadBarrier, saveBarrier } from './barrier.js';
import { QuorumDevice } from './device.js';
import { explain } from './explain.js';
import { isContested, isQuorateWithout, mayBeQuorate, type AbsentNode } from './forecast.js';
import { infoOf, noInfo } from './info.js';
import { Introduction } from './introduction.js';
import { NodeFlag } from './nodes.js';
import { Primary, type PrimaryComponent } from './primary.js';
import { publish } from './publish.js';
import { Track } from './quorum-wire.js';
import { fixedSettings, readFixedRules, readRules, tieBreakerWarnings, type FixedRules } from './rules.js';
import { settingsOf } from './settings.js';
import { countVotes } from './vote-count.js';
import { VoteTrackers } from './vote-trackers.js';
import * as lib from './votequorum-wire.js';
import { VoteRequest, VoteResponse } from './votequorum-wire.js';
import { Votes } from './votes.js';
import * as wire from './wire.js';
import { DeviceOperation, Fn, Parameter } from './wire.js';

const CANCEL_WAIT_FOR_ALL = 'quorum.cancel_wait_for_all';
const EXPECTED_VOTES = 'quorum.expected_votes';
/**
 * Every reload changes this key. As in corosync, the engine then reads its settings again, even if they are unchanged.
 */
const RELOAD = 'config.totemconfig_reload_in_progress';

/** A quorum provider that counts votes to decide whether this node's partition is quorate (votequorum.c). */
@ServiceEngine({ name: 'votequorum', service: 5 })
export class VotequorumEngine implements Engine {
  readonly active: boolean;
  private readonly fixed: FixedRules;
  private readonly conflicts: readonly ConfigurationFault[];
  private readonly votes: Votes;
  private readonly outbox: Outbox;
  /**
   * Sends a message on behalf of a client's request, and returns false instead of queuing it. The message never
   * overtakes the messages in the outbox.
   */
  private readonly sendNow: Cluster['multicast'] = (fn, codec, body) =>
    this.outbox.flush() && this.cluster.multicast(fn, codec, body);
  private readonly introduction: Introduction;
  private readonly device: QuorumDevice;
  private readonly trackers: VoteTrackers;
  /** The timer that runs from the loss of a node until the expected votes are reduced (last_man_standing). */
  private readonly window: Timer;
  private introduced = false;
  private savedBarrier: number;

  readonly sync: Synchroniser = {
    init: (view) => this.install(view),
    process: () => this.introduce(),
    activate: () => this.activate(),
    abort: () => undefined,
  };

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) clients: Clients<bigint | undefined>,
    @inject(Database) private readonly database: Database,
    @inject(Nodelist) private readonly nodelist: Nodelist,
    @inject(Storage) private readonly storage: Storage,
    @inject(Timers) timers: Timers,
    @inject(Outbox) outbox: Outbox,
    @inject(Logger) private readonly logger: Logger,
    @inject(QuorumControl) control: QuorumControl,
    @inject(Primary) private readonly primary: PrimaryComponent,
  ) {
    const settings = settingsOf(database, nodelist);
    this.active = control.provide('corosync_votequorum');
    this.fixed = readFixedRules(settings);
    const { rules, conflicts } = readRules(settings, this.fixed, false);
    this.conflicts = conflicts;
    this.savedBarrier = this.active && this.fixed.trackExpectedVotes ? loadBarrier(storage) : 0;
    this.votes = new Votes(cluster.nodeId, this.fixed, rules, this.savedBarrier);
    this.outbox = outbox.duringSync;
    this.introduction = new Introduction(this.votes, this.outbox);
    this.device = new QuorumDevice(this.votes, this.outbox, this.sendNow, this.introduction, logger, timers);
    this.trackers = new VoteTrackers(clients, this.votes, primary, () => this.device.registered);
    this.window = timers.timer(() => this.change(() => this.votes.shrink()));
    if (this.active) {
      primary.explain = () => explain(this.votes, this.absent);
      primary.countVotes = () => countVotes(this.votes);
      primary.quorateWithout = (nodes) => isQuorateWithout(this.votes, nodes, this.fixed.allowDownscale);
      primary.device = () => {
        const { device } = this.votes.rules;
        return device && { timeout: device.timeout, contested: isContested(this.votes, this.absent) };
      };
      control.forecast?.({
        possible: (nodes) => this.possible(nodes),
        resign: (nodes) => {
          if (primary.cutOff(this.votes.ring, nodes)) this.trackers.quorumChanged();
        },
      });
    }
    for (const key of fixedSettings) database.protect(`quorum.${key}`, false);
  }

  check(): readonly ConfigurationFault[] {
    return this.active
      ? [...this.conflicts, ...tieBreakerWarnings(settingsOf(this.database, this.nodelist))]
      : [];
  }

  /** @throws CoterieError COTERIE_E_QUORUM_* if the settings contradict each other */
  start(): void {
    if (!this.active) return;
    const [first] = this.conflicts;
    if (first) throw new CoterieError(first.code, this.conflicts.map(({ message }) => message).join('; '));
    for (const warning of this.votes.rules.warnings) this.logger.warn(warning);
    for (const { message } of this.check()) this.logger.warn(message);
    this.change(() => undefined);
    this.sendVerdict();
    this.database.onChange(['quorum.', RELOAD], (keys) => this.keysChanged(keys));
    this.introduction.self();
  }

  /** With allow_downscale, announces that this node is leaving, so that the other nodes stop expecting its votes. */
  leaving(): void {
    if (!this.active || !this.fixed.allowDownscale) return;
    this.votes.self.flags |= NodeFlag.leaving;
    this.introduction.self();
  }

  onConnect(client: Client): void {
    this.trackers.stop(client);
  }

  onDisconnect(client: Client): void {
    this.device.disconnected(client);
  }

  private get absent(): readonly AbsentNode[] {
    return this.nodelist.nodes.filter(({ nodeId }) => !this.votes.members.includes(nodeId));
  }

  dump(): unknown {
    const { quorate, reason, quorum, ring, members, waitingForAll, barrier, rules, nodes } = this.votes;
    return {
      quorate,
      reason,
      quorum,
      ...this.votes.tally(),
      ring,
      members,
      waitingForAll,
      barrier,
      rules,
      nodes: [...nodes],
      device: { name: this.device.name, ...nodes.device },
    };
  }

  @Delivery(Fn.nodeInfo, wire.NodeInfo)
  onNodeInfo(body: Infer<typeof wire.NodeInfo>, from: NodeId): void {
    // A member may only report its own votes and those of the quorum device.
    if (body.nodeId === 0) this.change(() => this.votes.takeDeviceVotes(from, body.votes));
    else if (body.nodeId === from) this.change(() => this.takeReport(from, body));
  }

  private takeReport(from: NodeId, body: Infer<typeof wire.NodeInfo>): void {
    if (!this.votes.takeReport(from, body))
      this.logger.error(`The votes of node ${from} do not count: there are too many nodes`);
  }

  @Delivery(Fn.reconfigure, wire.Reconfigure)
  onReconfigure({ parameter, nodeId, value }: Infer<typeof wire.Reconfigure>, from: NodeId): void {
    if (parameter === Parameter.expectedVotes) {
      this.change(() => this.votes.setExpected(value), true);
    } else if (parameter === Parameter.nodeVotes) {
      this.change(() => this.votes.setVotes(nodeId, value));
    } else if (parameter === Parameter.cancelWaitForAll) {
      this.logger.info(`Node ${from} has cancelled wait_for_all`);
      this.change(() => this.votes.cancelWaitForAll());
    }
  }

  @Delivery(Fn.deviceRegistration, wire.DeviceRegistration)
  onDeviceRegistration({ operation, name }: Infer<typeof wire.DeviceRegistration>, from: NodeId): void {
    this.device.registrationDelivered(operation, name, from === this.cluster.nodeId);
  }

  @Delivery(Fn.deviceRename, wire.DeviceRename)
  onDeviceRename({ oldName, newName }: Infer<typeof wire.DeviceRename>): void {
    this.device.renameDelivered(oldName, newName);
  }

  @Request(VoteRequest.info, lib.InfoOf, { readOnly: true, essential: true })
  info({ nodeId }: Infer<typeof lib.InfoOf>, client: Client): void {
    const node = nodeId === 0 ? this.votes.self : this.votes.nodes.get(nodeId);
    if (!node) return client.respond(VoteResponse.info, CsError.NOT_EXIST, lib.Info, noInfo);
    const info = infoOf(this.votes, this.fixed, node, this.device.name, this.primary.verdict.quorate);
    client.respond(VoteResponse.info, CsError.OK, lib.Info, info);
  }

  /** Sends the new value to all members. It takes effect everywhere when that message is delivered. */
  @Request(VoteRequest.setExpected, lib.SetExpected)
  setExpected({ votes }: Infer<typeof lib.SetExpected>, client: Client): void {
    if (!this.votes.maySetExpected(votes)) return status(client, CsError.INVALID_PARAM);
    const body = { parameter: Parameter.expectedVotes, nodeId: this.cluster.nodeId, value: votes };
    const sent = this.sendNow(Fn.reconfigure, wire.Reconfigure, body);
    status(client, sent ? CsError.OK : CsError.NO_RESOURCES);
  }

  @Request(VoteRequest.setVotes, lib.SetVotes)
  setVotes({ votes, nodeId }: Infer<typeof lib.SetVotes>, client: Client): void {
    const voter = this.votes.nodes.voter(nodeId);
    if (!voter) return status(client, CsError.NAME_NOT_FOUND);
    if (!this.votes.maySetVotes(voter, votes)) return status(client, CsError.INVALID_PARAM);
    const body = { parameter: Parameter.nodeVotes, nodeId, value: votes };
    const sent = this.sendNow(Fn.reconfigure, wire.Reconfigure, body);
    status(client, sent ? CsError.OK : CsError.NO_RESOURCES);
  }

  @Request(VoteRequest.trackStart, lib.TrackStart, { readOnly: true, essential: true })
  trackStart({ context, flags }: Infer<typeof lib.TrackStart>, client: Client): void {
    if (flags & (Track.current | Track.changes)) this.trackers.sendCurrent(client, context);
    if (this.trackers.isTracking(client)) return status(client, CsError.EXIST);
    if (flags & (Track.changes | Track.changesOnly)) this.trackers.start(client, context);
    status(client, CsError.OK);
  }

  @Request(VoteRequest.trackStop, empty, { readOnly: true, essential: true })
  trackStop(_: undefined, client: Client): void {
    const tracking = this.trackers.isTracking(client);
    this.trackers.stop(client);
    status(client, tracking ? CsError.OK : CsError.NOT_EXIST);
  }

  @Request(VoteRequest.deviceRegister, lib.NamedDevice)
  deviceRegister({ name }: Infer<typeof lib.NamedDevice>, client: Client): void {
    const error = this.device.register(name, client);
    if (error !== undefined) status(client, error);
  }

  @Request(VoteRequest.deviceUnregister, lib.NamedDevice)
  deviceUnregister({ name }: Infer<typeof lib.NamedDevice>, client: Client): void {
    status(client, this.device.unregister(name));
  }

  @Request(VoteRequest.deviceUpdate, lib.DeviceUpdate)
  deviceUpdate({ oldName, newName }: Infer<typeof lib.DeviceUpdate>, client: Client): void {
    status(client, this.device.rename(oldName, newName));
  }

  @Request(VoteRequest.devicePoll, lib.DevicePoll)
  devicePoll(poll: Infer<typeof lib.DevicePoll>, client: Client): void {
    status(client, this.device.poll(poll, client));
  }

  @Request(VoteRequest.deviceMasterWins, lib.DeviceMasterWins)
  deviceMasterWins({ name, allow }: Infer<typeof lib.DeviceMasterWins>, client: Client): void {
    const error = this.device.setMasterWins(name, allow !== 0);
    publish(this.database, this.votes, this.fixed);
    status(client, error);
  }

  private install(view: SyncView): void {
    this.introduced = false;
    const lost = this.primary.verdict.quorate && !this.possible(view.members);
    if (this.votes.install(view)) this.window.start(this.fixed.lastManStandingWindow);
    this.device.install();
    if (!lost) return;
    this.trackers.nodelistChanged();
    this.primary.tooSmall(view);
    this.trackers.quorumChanged();
  }

  private possible(nodes: readonly NodeId[]): boolean {
    return mayBeQuorate(this.votes, nodes, this.nodelist.nodes);
  }

  private introduce(): 'done' | 'again' {
    if (!this.introduced) {
      this.introduction.self();
      this.introduction.device();
      const { name } = this.device;
      const body = { operation: DeviceOperation.register, name };
      if (name !== '') this.outbox.send(Fn.deviceRegistration, wire.DeviceRegistration, body);
      this.trackers.nodelistChanged();
      this.introduced = true;
    }
    return this.outbox.flush() && !this.device.awaited ? 'done' : 'again';
  }

  private activate(): void {
    const { quorate } = this.votes;
    this.change(() => this.votes.settle());
    if (this.votes.waitingForAll)
      this.logger.notice?.('This node waits for all nodes, because of wait_for_all');
    if (quorate === this.votes.quorate) this.sendVerdict();
  }

  /**
   * Applies a change to the votes, and notifies the clients and the executive of its effects.
   * @param expected whether to send the expected votes to the clients even if they have not changed
   */
  private change(apply: () => void, expected = false): void {
    const { quorate } = this.votes;
    const { expectedVotes } = this.votes.self;
    apply();
    this.storeBarrier();
    publish(this.database, this.votes, this.fixed);
    if (expected || expectedVotes !== this.votes.self.expectedVotes) this.trackers.expectedVotesChanged();
    if (quorate !== this.votes.quorate) this.sendVerdict();
  }

  private sendVerdict(): void {
    const { quorate, ring, members } = this.votes;
    if (this.primary.announce({ quorate, ring, members })) this.trackers.quorumChanged();
    else this.trackers.statesMayHaveChanged();
  }

  private storeBarrier(): void {
    const { trackedBarrier } = this.votes;
    if (trackedBarrier === this.savedBarrier) return;
    const before = this.savedBarrier;
    this.savedBarrier = trackedBarrier;
    saveBarrier(this.storage, trackedBarrier).catch((error: unknown) => {
      this.logger.error('The highest expected votes could not be saved', { error });
      // The next change will try again.
      this.savedBarrier = before;
    });
  }

  private keysChanged(keys: ReadonlySet<string>): void {
    if (keys.has(CANCEL_WAIT_FOR_ALL) && Number(this.database.get(CANCEL_WAIT_FOR_ALL)?.value ?? 0) > 0) {
      this.database.set(CANCEL_WAIT_FOR_ALL, value.u8(0));
      this.multicastParameter(Parameter.cancelWaitForAll, 0);
    }
    if (keys.size > 1 || !keys.has(CANCEL_WAIT_FOR_ALL)) this.reconfigure(keys.has(EXPECTED_VOTES));
  }

  /**
   * Applies a changed configuration and notifies the ring members, which then all count the votes again
   * (votequorum_refresh_config).
   * @param expected whether to send the expected votes even if they have not changed. Only that message can lower a
   * quorum that a former ring member has raised.
   */
  private reconfigure(expected: boolean): void {
    const settings = settingsOf(this.database, this.nodelist);
    const { rules, conflicts } = readRules(settings, this.fixed, this.device.registered);
    for (const { message } of conflicts) this.logger.error(message);
    for (const warning of rules.warnings) this.logger.warn(warning);
    if (rules.expectedVotes === 0) return;
    const { self } = this.votes;
    const before = { ...self };
    this.change(() => this.votes.configure(rules));
    this.introduction.self();
    this.introduction.device();
    if (self.votes !== before.votes) this.multicastParameter(Parameter.nodeVotes, self.votes);
    if (expected || self.expectedVotes !== before.expectedVotes)
      this.multicastParameter(Parameter.expectedVotes, self.expectedVotes);
  }

  private multicastParameter(parameter: number, value: number): void {
    this.outbox.send(Fn.reconfigure, wire.Reconfigure, { parameter, nodeId: this.cluster.nodeId, value });
  }
}

function status(client: Client, error: CsError): void {
  client.respond(VoteResponse.status, error);
}
