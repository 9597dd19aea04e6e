import {
  MAX_NODES,
  formatRing,
  type Clock,
  type LinkStatus,
  type NodeEvent,
  type NodeId,
  type Observations,
  type PeerStatus,
} from '@coterie/sdk';
import { FORMAT, recordLine, type Noted, type RecordKind, type HistoryStore } from '@coterie/sdk/history';
import { PingTrails, hasLosses } from './ping-trails.js';
import { TokenBucket } from './token-bucket.js';

type Event<Kind extends NodeEvent['kind']> = NodeEvent & { readonly kind: Kind };

/** The first attempt to form a ring that has a record of its own. */
const FIRST_SEARCH = 4;
/** Later there is one after this many attempts. */
const OFTEN = 16;

/** A ring that stands for this many milliseconds is noted, however many there were before. */
const SETTLED = 5000;

/**
 * A ring can form although pings between its members are lost. This many milliseconds later there are enough to tell
 * how.
 */
const AFTERMATH = 9000;
/** Losses in this many seconds before that count. Earlier ones may belong to the change. */
const LATELY = 7;

/** The smallest step of the wall clock that is noted, in milliseconds. */
const STEP = 1000;

/** These may come again and again without a change of the ring. */
const LIMITED: readonly RecordKind[] = ['stall', 'disk', 'goodbye', 'asked', 'clock'];

const WITH_PINGS: readonly RecordKind[] = ['left', 'search', 'ring', 'link', 'pings'];

/** Writes down why the membership of this node changes. A ring that has settled causes no record. */
export class HistoryRecorder {
  private running = false;
  private present: Event<'state'>['state'] = 'operational';
  private ring = '';
  private members: readonly NodeId[] = [];
  private left: readonly NodeId[] = [];
  private leftAt = 0;
  private rounds = 0;
  private readonly heard = new Map<NodeId, number>();
  private readonly farewells = new Set<NodeId>();
  /** What the counters of the ring showed when the last ring was installed. */
  private joinsSent = 0;
  private resent = 0;
  private installedAt = 0;
  private verdict: Noted<'quorum'> | undefined;
  /** What the last record about the quorum says. */
  private quorate: boolean | undefined;
  private readonly buckets = new Map<RecordKind, TokenBucket>();
  /** The present change of the ring is noted. If not, there were too many. */
  private told = true;
  /** The present ring, if it is not noted yet. */
  private untold: Omit<Noted<'ring'>, 'sent' | 'heard'> | undefined;
  private omitted = 0;
  private readonly links = new Map<string, string>();
  /** How far the wall clock was ahead of the monotonic one at the last look. */
  private offset: number | undefined;
  private aftermathAt = Infinity;
  private readonly trails = new PingTrails();
  private described = '';

  constructor(
    private readonly clock: Clock,
    private readonly store: Pick<HistoryStore, 'begin' | 'add'>,
    private readonly node: Pick<Observations, 'tokenTrail' | 'counts'>,
  ) {}

  follow(event: NodeEvent): void {
    switch (event.kind) {
      case 'configured':
        return this.configured(event);
      case 'start':
        this.running = true;
        this.tellStep();
        return this.note(event);
      case 'state':
        return this.state(event);
      case 'join':
        return this.joinHeard(event);
      case 'transitional':
        this.left = event.left;
        return;
      case 'regular':
        return this.installed(event);
      case 'synchronised':
        return this.synchronised();
      case 'quorum':
        this.verdict = event;
        return this.tellQuorum();
      case 'links':
        return this.linksSeen(event.links);
      case 'stall':
      case 'disk':
        return this.note({ kind: event.kind, time: Math.round(event.time) });
      case 'asked':
        return this.note(event);
      case 'end':
        this.note(event);
        this.running = false;
    }
  }

  private configured(event: Event<'configured'>): void {
    const described = JSON.stringify(event);
    if (described === this.described) return;
    this.described = described;
    this.store.begin(recordLine({ ...this.times(), ...event, kind: 'node', format: FORMAT }));
  }

  private state({ state, why, code }: Event<'state'>): void {
    const before = this.present;
    this.present = state;
    if (state !== 'gather') return;
    this.rounds++;
    if (before !== 'operational') return this.searching();
    this.leftAt = this.clock.now();
    if (this.ring === '') return;
    this.told = this.allows('left');
    if (!this.told) this.omitted++;
    const { sentTo, age, resent } = this.node.tokenTrail();
    const { ring, members } = this;
    this.note({
      kind: 'left',
      ...{ ring, members, why, code, sentTo },
      age: Math.round(age),
      resent: resent - this.resent,
    });
  }

  /** A ring that cannot form has fewer of these records after a while. */
  private searching(): void {
    const { rounds } = this;
    const isDue = (rounds & (rounds - 1)) === 0 || rounds % OFTEN === 0;
    if (rounds >= FIRST_SEARCH && isDue) this.note({ kind: 'search', rounds, ...this.joins() });
  }

  private joinHeard({ from, goodbye, crashed, disk }: Event<'join'>): void {
    // Others can forge any number of senders.
    if (this.heard.size < MAX_NODES || this.heard.has(from))
      this.heard.set(from, (this.heard.get(from) ?? 0) + 1);
    if (!goodbye || !this.members.includes(from) || this.farewells.has(from)) return;
    this.farewells.add(from);
    this.note({ kind: 'goodbye', from, ...(crashed && { crashed }), ...(disk && { disk }) });
  }

  private installed({ ring, members, joined }: Event<'transitional' | 'regular'>): void {
    this.ring = formatRing(ring);
    this.members = members;
    this.installedAt = this.clock.now();
    this.aftermathAt = this.installedAt + AFTERMATH;
    this.untold = {
      kind: 'ring',
      ring: this.ring,
      ...{ members, left: this.left, joined },
      rounds: this.rounds,
      took: Math.round(this.installedAt - this.leftAt),
    };
    if (this.told) this.tellRing();
    this.resent = this.node.tokenTrail().resent;
    this.rounds = 0;
    this.farewells.clear();
  }

  private tellRing(): void {
    const { untold } = this;
    if (untold === undefined) return;
    this.untold = undefined;
    this.told = true;
    this.note({ ...untold, ...this.joins() });
    this.tellQuorum();
  }

  /** The joins since the last call. */
  private joins() {
    const all = this.node.counts().get('stats.srp.memb_join_tx') ?? 0;
    const joins = { sent: all - this.joinsSent, heard: Object.fromEntries(this.heard) };
    this.joinsSent = all;
    this.heard.clear();
    return joins;
  }

  private synchronised(): void {
    const resent = this.node.tokenTrail().resent - this.resent;
    this.note({ kind: 'synchronised', took: Math.round(this.clock.now() - this.installedAt), resent });
  }

  private tellQuorum(): void {
    const { running, told, verdict } = this;
    if (!running || !told || verdict === undefined || verdict.quorate === this.quorate) return;
    if (!this.allows('quorum')) return;
    this.quorate = verdict.quorate;
    this.note(verdict);
  }

  /** Notes what has changed since the last call, once a second. */
  private linksSeen(links: readonly LinkStatus[]): void {
    this.trails.sample(links);
    this.tellStep();
    if (this.present === 'operational' && this.clock.now() - this.installedAt > SETTLED) {
      this.tellRing();
      this.tellQuorum();
    }
    this.tellAftermath();
    for (const own of links) {
      this.linkSeen(own.link, 0, own);
      for (const peer of own.peers ?? []) this.linkSeen(own.link, peer.nodeId, peer);
    }
  }

  private linkSeen(link: number, peer: NodeId, { up, reason = '', code }: LinkStatus | PeerStatus): void {
    const key = `${link}/${peer}`;
    // The reason may count seconds.
    const seen = up ? 'up' : reason.replace(/\d+/g, '');
    const before = this.links.get(key);
    if (before === seen) return;
    const isNews = before !== undefined || !up;
    // What is not noted now is noted at another look.
    if (isNews && !this.allows('link')) return;
    this.links.set(key, seen);
    if (!isNews) return;
    this.note({ kind: 'link', link, peer, down: !up, why: up ? '' : reason, code });
  }

  /** Readers move the records before a step to the new clock. Without a record after it, they would not know of it. */
  private tellStep(): void {
    const { at, up } = this.times();
    const step = at - up - (this.offset ?? at - up);
    this.offset = at - up;
    if (Math.abs(step) > STEP) this.note({ kind: 'clock', step });
  }

  /** At most once for each ring. */
  private tellAftermath(): void {
    if (this.present !== 'operational' || this.clock.now() < this.aftermathAt) return;
    this.aftermathAt = Infinity;
    const trails = this.trails.troubled() ?? {};
    // The newest ping may still be on its way.
    const peers = this.members.filter((peer) => hasLosses(trails[peer]?.slice(-LATELY, -1) ?? ''));
    if (peers.length > 0) this.note({ kind: 'pings', peers });
  }

  private note(noted: Noted): void {
    if (!this.running) return;
    const { kind } = noted;
    if (!this.told && (kind === 'left' || kind === 'synchronised')) return;
    if (LIMITED.includes(kind) && !this.allows(kind)) {
      this.omitted++;
      return;
    }
    if (this.omitted > 0) this.add({ kind: 'gap', records: this.omitted, why: 'rate limit' });
    this.omitted = 0;
    this.add(noted);
  }

  private add(noted: Noted): void {
    const pings = WITH_PINGS.includes(noted.kind) ? this.trails.troubled() : undefined;
    this.store.add(recordLine({ ...this.times(), ...noted, pings }));
  }

  private allows(kind: RecordKind): boolean {
    let bucket = this.buckets.get(kind);
    if (bucket === undefined) this.buckets.set(kind, (bucket = new TokenBucket()));
    return bucket.take(this.clock.now());
  }

  private times() {
    return { at: Math.round(this.clock.wall()), up: Math.round(this.clock.now()) };
  }
}
