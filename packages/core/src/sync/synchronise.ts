import {
  formatRing,
  sameRing,
  type Logger,
  type NodeId,
  type RingId,
  type SyncView,
} from '@coterie/contract';
import type { Configuration, Totem } from '@coterie/totem';
import type { Inventory } from '../engines/inventory.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { FIRST_FOREIGN_SERVICE } from '../engines/service-numbers.js';
import type { Participation } from '../engines/participation.js';
import { isTooOld } from '../oldest-release.js';
import type { ForgottenLeases } from './forgotten-leases.js';
import {
  decodeSync,
  encodeBarrier,
  encodeLeases,
  encodeQuorum,
  encodeServices,
  encodeStable,
  encodeWire,
  type WireOffers,
} from './messages.js';
import { ServiceList, type Participant } from './service-list.js';
import type { StableMessages } from './stable-messages.js';
import type { TokenKeys } from './token-keys.js';
import { agreeOnWire, type WireOffer } from './wire.js';

const SYNC_GROUP = 'sync';
/** As {@link SYNC_GROUP}, for the nodes with services that corosync does not have. */
const FOREIGN_SYNC_GROUP = 'coterie-sync';

/**
 * Represents all those services in the list that corosync nodes see. For a number below 64 that they do not know,
 * corosync nodes send their barrier at once; for a larger one they would read beyond the end of a table. Coterie
 * nodes go through their own list while this number is current, and send its barrier after that. So the round ends at
 * the same message on every node, as it must, because the send queues are switched there.
 */
const FOREIGN_GATE = 63;

/**
 * The service number under which a node offers the executive's own wire version. No engine has it. Version 1 resends
 * messages that a configuration change has cut.
 * Version 2 adds direct acknowledgements and the early hold of the token, which corosync nodes do not support.
 */
const EXECUTIVE = 0;
const EXTENDED = 2;
const OWN_OFFER: WireOffer = { min: 1, max: EXTENDED, active: false };

/** The part of a node in the synchronisation of a service that it does not have. */
const ABSENT: Participant = { process: () => 'done', activate: () => undefined };

/** The services that the members have named so far. */
class Announcements extends Map<NodeId, readonly number[]> {
  lacking(members: readonly NodeId[]): NodeId[] {
    return members.filter((member) => !this.has(member));
  }

  /** The members that have named `service`. */
  naming(members: readonly NodeId[], service: number): NodeId[] {
    return members.filter((member) => this.get(member)?.includes(service));
  }

  /** The services of all `members`, each once, in ascending order. */
  union(members: readonly NodeId[]): number[] {
    const all = new Set(members.flatMap((member) => this.get(member) ?? []));
    return [...all].sort((a, b) => a - b);
  }
}

/** The wire versions of each member's engines. */
class Offers extends Map<NodeId, WireOffers> {
  /** The versions of one service, for each of the `members` that run it, in their order. */
  of(service: number, members: readonly NodeId[]): Map<NodeId, WireOffer> {
    const found = new Map<NodeId, WireOffer>();
    for (const member of members) {
      const range = this.get(member)?.get(service);
      if (range !== undefined) found.set(member, range);
    }
    return found;
  }
}

/**
 * The synchronisation after one regular configuration. It ends when it is complete, or when the ring changes again.
 */
class Round {
  readonly classic = new Announcements();
  readonly foreign = new Announcements();
  readonly offers = new Offers();
  readonly releases = new Map<NodeId, string | undefined>();
  readonly inventories = new Map<NodeId, Uint8Array>();
  /**
   * The members that have restarted. One that has lost its folder may repeat a ring id, and Totem then mistakes it for
   * one that has stayed.
   */
  restarted: readonly NodeId[] = [];
  list: ServiceList | undefined;
  foreignList: ServiceList | undefined;
  /** Engines that have had `init` with this view, but not `activate`. */
  readonly pending = new Map<RunningEngine, SyncView>();
  /** Those of them that still get messages of the former ring. They have `init` after these. */
  readonly late = new Set<RunningEngine>();
  /** Engines of this node whose versions the other members know. */
  readonly offered = new Set<Participation>();
  /** For each service that corosync does not have, the members whose engines take part. */
  readonly speakers = new Map<number, readonly NodeId[]>();

  constructor(
    readonly ring: RingId,
    readonly members: readonly NodeId[],
  ) {}
}

/** The members that a round waits for. */
export interface Awaited {
  readonly nodes: readonly NodeId[];
  /** The name of the present service, if this node has an engine for it. */
  readonly engine?: string | undefined;
  /** Whether the service is not one of corosync's. */
  readonly foreign: boolean;
}

export interface SynchronisationEvents {
  /** Called when a round has ended, and clients may send. */
  synchronised(): void;
  /** Called when an engine was suspended, or takes part again. */
  participationChanged(running: RunningEngine): void;
  /** Called with what each of these members runs, when the round was aborted because that is too old. */
  tooOld(members: ReadonlyMap<NodeId, string>): void;
  /** Called when a member finds this ring quorate. */
  quorumReported(ring: RingId): void;
}

/**
 * Brings the engines of all members into agreement after each change of the ring (corosync: exec/sync.c). Every
 * member names its services. Then the members take one service after the other, and wait for each other after each.
 */
export class Synchronisation {
  /**
   * Engines that synchronise a state, and engines that corosync does not have, each in the order of their numbers.
   */
  private readonly synchronised: readonly RunningEngine[];
  private readonly foreign: readonly RunningEngine[];
  /**
   * For each service that corosync does not have, the members that took part in its last activation. All others have
   * missed something.
   */
  private readonly lastParticipants = new Map<number, readonly NodeId[]>();
  private transitional: readonly NodeId[] = [];
  private round: Round | undefined;
  /** Messages for which the send queue had no room, oldest first. */
  private unsent: { group: string; bytes: Uint8Array }[] = [];
  /** Ignored messages: those of another ring, those from nodes that are not members, and invalid ones. */
  readonly ignored = { ring: 0, sender: 0, malformed: 0 };
  /** Exchanges the token timeouts and releases of the members. */
  tokens: Pick<TokenKeys, 'own' | 'release' | 'record' | 'corosync'> | undefined;
  inventory: Pick<Inventory, 'encode' | 'record'> | undefined;
  leases: Pick<ForgottenLeases, 'begin' | 'record'> | undefined;

  constructor(
    private readonly totem: Pick<Totem, 'join' | 'multicast' | 'contributed' | 'synchronised'>,
    private readonly me: NodeId,
    engines: readonly RunningEngine[],
    private readonly log: Logger,
    private readonly events: SynchronisationEvents,
    private readonly stable: Pick<StableMessages, 'own' | 'record' | 'recordAll'>,
  ) {
    const sorted = [...engines].sort((a, b) => a.identity.service - b.identity.service);
    this.synchronised = sorted.filter(({ engine }) => engine.sync !== undefined);
    this.foreign = sorted.filter(isForeign);
    totem.join(SYNC_GROUP, (from, bytes, offset, length) => this.deliver(false, from, bytes, offset, length));
    totem.join(FOREIGN_SYNC_GROUP, (from, bytes, offset, length) =>
      this.deliver(true, from, bytes, offset, length),
    );
  }

  configuration(configuration: Configuration): void {
    if (configuration.kind === 'transitional') {
      this.transitional = configuration.members;
      this.abort();
    } else {
      this.start(configuration);
    }
  }

  /** What the current round waits for; undefined if none runs. */
  get awaited(): Awaited | undefined {
    const { round } = this;
    if (round === undefined) return undefined;
    const { members, classic, list, foreignList } = round;
    if (list === undefined) return { nodes: classic.lacking(members), foreign: false };
    let { nodes } = list.awaited;
    let service = classic.union(members)[list.awaited.index];
    const foreign = service === FOREIGN_GATE && foreignList?.complete === false;
    if (foreign) {
      ({ nodes } = foreignList.awaited);
      service = round.foreign.union(classic.naming(members, FOREIGN_GATE))[foreignList.awaited.index];
    }
    const engine = this.synchronised.find(({ identity }) => identity.service === service)?.identity.name;
    return { nodes, engine, foreign };
  }

  /** Continues the current round without an engine that was disabled. */
  drop(running: RunningEngine): void {
    this.round?.pending.delete(running);
  }

  /** Aborts the round, because another member runs this engine with an SDK that is too old. */
  refuseSdk({ identity, participation }: RunningEngine, member: NodeId): void {
    if (this.round === undefined) return;
    this.abort();
    // If this node has sent its barrier, the old member may activate the engine without it.
    participation.active = false;
    this.events.tooOld(new Map([[member, `the engine ${identity.name} with an old SDK`]]));
  }

  /** Continues the round. The node calls this each time the ring has forwarded the token. */
  step(): void {
    if (!this.flush() || this.round === undefined) return;
    const { list } = this.round;
    list?.step();
    if (list?.announcedAll && this.unsent.length === 0) this.totem.contributed();
  }

  /** Reports to the members with non-corosync services that this node finds the ring quorate. */
  reportQuorum(ring: RingId): void {
    if (this.foreign.length > 0) this.send(FOREIGN_SYNC_GROUP, encodeQuorum(ring));
  }

  private abort(): void {
    const round = this.round;
    this.round = undefined;
    this.unsent = [];
    if (round === undefined) return;
    this.log.debug(`synchronisation of ring ${formatRing(round.ring)} aborted`);
    for (const running of round.pending.keys()) {
      const { engine, guard } = running;
      if (!round.late.has(running)) guard.runReplicated('sync.abort', () => engine.sync?.abort(), undefined);
    }
  }

  private start({ ring, members }: Configuration): void {
    this.abort();
    const round = new Round(ring, members);
    this.round = round;
    const able = this.synchronised.filter(({ participation }) => !participation.disabled);
    const services = able.map(({ identity }) => identity.service);
    const { own } = this.stable;
    if (own !== undefined) this.send(FOREIGN_SYNC_GROUP, encodeStable(ring, own));
    for (const report of this.leases?.begin() ?? [])
      if (members.length > 1) this.send(FOREIGN_SYNC_GROUP, encodeLeases(ring, report));
    // Sent before the classic list: when all classic lists have arrived, so have these messages.
    if (this.foreign.length > 0) {
      const offers = this.foreign.filter(({ participation }) => !participation.disabled);
      for (const { participation } of offers) round.offered.add(participation);
      const versions = new Map([[EXECUTIVE, OWN_OFFER], ...offers.map(offerOf)]);
      const wire = encodeWire(
        ring,
        versions,
        this.tokens?.own(),
        this.tokens?.release,
        this.inventory?.encode(ring),
      );
      this.send(FOREIGN_SYNC_GROUP, wire);
      this.send(FOREIGN_SYNC_GROUP, encodeServices(ring, services.filter(isForeignService)));
    }
    const gate = this.foreign.length > 0 ? [FOREIGN_GATE] : [];
    const classic = services.filter((service) => !isForeignService(service));
    this.send(SYNC_GROUP, encodeServices(ring, [...classic, ...gate]));
    for (const running of able) {
      const view = { ring, members, transitional: this.companions(running, members) };
      round.pending.set(running, view);
      if (running.participation.held.empty) initialise(running, view);
      else round.late.add(running);
    }
  }

  /** The members that have stayed together with this node, as far as this engine is concerned. */
  private companions(running: RunningEngine, members: readonly NodeId[]): NodeId[] {
    const transitional = this.transitional.filter((node) => members.includes(node));
    if (!isForeign(running)) return transitional;
    const last = this.lastParticipants.get(running.identity.service) ?? [];
    return running.participation.active ? transitional.filter((node) => last.includes(node)) : [];
  }

  private deliver(foreign: boolean, from: NodeId, bytes: DataView, offset: number, length: number): void {
    const message = decodeSync(bytes, offset, length);
    if (typeof message === 'string') {
      this.ignored.malformed++;
      this.log.debug(`ignored a synchronisation message from node ${from}: ${message}`);
      return;
    }
    if (message.kind === 'quorum') {
      if (foreign) this.events.quorumReported(message.ring);
      return;
    }
    if (message.kind === 'stable') {
      if (foreign) this.stable.record(message.line);
      return;
    }
    if (message.kind === 'services' && !foreign) this.stable.recordAll(from, message.ring);
    const round = this.round;
    if (round === undefined || !sameRing(message.ring, round.ring)) {
      this.ignored.ring++;
      return;
    }
    if (!round.members.includes(from)) {
      this.ignored.sender++;
      return;
    }
    const before = position(round);
    if (message.kind === 'wire') {
      if (foreign && round.list === undefined) round.offers.set(from, message.offers);
      if (foreign && message.inventory) round.inventories.set(from, message.inventory);
      if (foreign) round.releases.set(from, message.release);
      if (foreign) this.tokens?.record(from, message);
    } else if (message.kind === 'leases') {
      if (foreign && round.list === undefined && from !== this.me) this.leases?.record(from, message.report);
    } else if (message.kind === 'services') this.announced(round, foreign, from, message.services);
    else if (foreign) round.foreignList?.barrier(from);
    else this.barrier(round, from);
    // Waiting for the token to begin the next service would cost a rotation each time.
    if (position(round) !== before) this.step();
  }

  private announced(round: Round, foreign: boolean, from: NodeId, services: readonly number[]): void {
    // The members have begun to work on the first list. A later one must not change it.
    if (round.list !== undefined) return;
    if (foreign) {
      round.foreign.set(from, services);
      return;
    }
    round.classic.set(from, services);
    if (round.classic.lacking(round.members).length > 0) return;
    const gated = round.classic.naming(round.members, FOREIGN_GATE);
    // corosync nodes lack the gate. Simulated nodes have no release, so they refuse nobody.
    const old = isTooOld(this.tokens?.release)
      ? []
      : gated.filter((node) => isTooOld(round.releases.get(node)));
    if (old.length > 0) {
      // Without this node's barriers, no member activates an engine, so no state changes on either side.
      this.abort();
      return this.events.tooOld(new Map(old.map((node) => [node, round.releases.get(node) ?? '0.1.0'])));
    }
    for (const running of round.late) {
      const view = round.pending.get(running);
      if (view !== undefined) initialise(running, view);
    }
    round.late.clear();
    round.list = this.listOf(round, SYNC_GROUP, round.members, round.classic.union(round.members));
    if (this.foreign.length > 0) {
      const corosync = round.members.filter((node) => !gated.includes(node));
      this.tokens?.corosync(corosync);
      round.restarted = this.inventory?.record(round.ring, round.inventories, corosync) ?? [];
      for (const running of this.foreign) this.agreeOnVersion(round, running);
      round.foreignList = this.listOf(round, FOREIGN_SYNC_GROUP, gated, round.foreign.union(gated));
    }
    if (round.list.complete) this.finish(round);
  }

  /**
   * Called when all offers have arrived. Picks the engine's wire version, and decides whether this node's engine takes
   * part.
   */
  private agreeOnVersion(round: Round, running: RunningEngine): void {
    const { identity, participation, guard, engine } = running;
    // An engine that was started again after that takes part from the next round on.
    if (participation.disabled || !round.offered.has(participation)) return;
    const offers = round.offers.of(identity.service, round.members);
    const { version, speakers } = agreeOnWire(offers);
    round.speakers.set(identity.service, speakers);
    const before = participation.suspended;
    if (speakers.includes(this.me)) {
      participation.wire = version;
      participation.speakers = speakers;
      participation.suspended = undefined;
      if (engine.sync === undefined) participation.active = true;
      else this.initialiseAgain(round, running, offers);
    } else {
      participation.active = false;
      const { min, max } = participation.range;
      participation.suspended = `nodes ${speakers.join(' ')} use version ${version} of its messages, but this node knows only ${min} to ${max}`;
      if (round.pending.delete(running))
        guard.runReplicated('sync.abort', () => engine.sync?.abort(), undefined);
    }
    if (participation.suspended !== before) this.events.participationChanged(running);
  }

  /**
   * Calls `init` again if engines of companions were started again or suspended since the last ring: those need the
   * whole state.
   */
  private initialiseAgain(
    round: Round,
    running: RunningEngine,
    offers: ReadonlyMap<NodeId, WireOffer>,
  ): void {
    const { engine, guard } = running;
    const view = round.pending.get(running);
    if (view === undefined) return;
    const transitional = view.transitional.filter(
      (node) => node === this.me || (offers.get(node)?.active && !round.restarted.includes(node)),
    );
    if (transitional.length === view.transitional.length) return;
    const known = { ...view, transitional };
    round.pending.set(running, known);
    guard.runReplicated('sync.abort', () => engine.sync?.abort(), undefined);
    initialise(running, known);
  }

  private barrier(round: Round, from: NodeId): void {
    round.list?.barrier(from);
    if (round.list?.complete) this.finish(round);
  }

  private finish(round: Round): void {
    this.log.debug(`synchronisation of ring ${formatRing(round.ring)} complete`);
    this.round = undefined;
    const extended = round.members.every(
      (node) => (round.offers.get(node)?.get(EXECUTIVE)?.max ?? 0) >= EXTENDED,
    );
    this.totem.synchronised(extended);
    this.events.synchronised();
  }

  private listOf(
    round: Round,
    group: string,
    members: readonly NodeId[],
    services: readonly number[],
  ): ServiceList {
    const participants = services.map((service) => this.participant(round, service));
    return new ServiceList(members, participants, () => this.send(group, encodeBarrier(round.ring)));
  }

  private participant(round: Round, service: number): Participant {
    if (service === FOREIGN_GATE && this.foreign.length > 0) return foreignGate(round);
    const running = this.synchronised.find(({ identity }) => identity.service === service);
    const sync = running?.engine.sync;
    if (running === undefined || sync === undefined) return ABSENT;
    const speakers = round.speakers.get(service) ?? [];
    if (!round.pending.has(running)) {
      return { process: () => 'done', activate: () => void this.lastParticipants.set(service, speakers) };
    }
    return {
      process: () =>
        !round.pending.has(running)
          ? 'done'
          : running.guard.runReplicated('sync.process', () => sync.process(), 'done'),
      activate: () => {
        if (!round.pending.delete(running)) return;
        this.lastParticipants.set(service, speakers);
        running.participation.active = true;
        running.guard.runReplicated('sync.activate', () => sync.activate(), undefined);
      },
    };
  }

  private send(group: string, bytes: Uint8Array): void {
    this.unsent.push({ group, bytes });
    this.flush();
  }

  /** Returns false if messages still wait for room. The next step is taken after they have been sent. */
  private flush(): boolean {
    for (let next = this.unsent[0]; next !== undefined; next = this.unsent[0]) {
      if (!this.totem.multicast(next.group, next.bytes)) return false;
      this.unsent.shift();
    }
    return true;
  }
}

/** Returns a number that grows whenever the round proceeds to another service. */
function position({ list, foreignList }: Round): number {
  return list === undefined ? -1 : list.index + (foreignList?.index ?? 0);
}

function initialise({ engine, guard }: RunningEngine, view: SyncView): void {
  guard.runReplicated('sync.init', () => engine.sync?.init(view), undefined);
}

function isForeignService(service: number): boolean {
  return service >= FIRST_FOREIGN_SERVICE;
}

function isForeign({ identity }: RunningEngine): boolean {
  return isForeignService(identity.service);
}

function offerOf({ identity, participation }: RunningEngine): [number, WireOffer] {
  const { range, active } = participation;
  return [identity.service, { ...range, active }];
}

function foreignGate(round: Round): Participant {
  return {
    process: () => {
      round.foreignList?.step();
      return round.foreignList?.complete === false ? 'again' : 'done';
    },
    activate: () => undefined,
  };
}
