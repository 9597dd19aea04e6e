import type { Configuration } from '@coterie/config';
import {
  formatRing,
  type Clock,
  type GatherReason,
  type LinkStatus,
  type NodeId,
  type PeerStatus,
  type RingStall,
  type ShutdownReason,
} from '@coterie/sdk';
import type { Configuration as RingConfiguration, RingIdStore, RingState, Totem } from '@coterie/totem';
import type { MembershipFollower } from '../executive-ports.js';
import { Allowance } from './allowance.js';
import { FORMAT, recordLine, type Noted, type RecordKind } from './record.js';

/** Keeps the lines of the history. Neither method may wait for a disk. */
export interface HistoryStore {
  /** Each file begins with this line from now on. */
  begin(line: string): void;
  add(line: string): void;
}

/** The longest list of nodes whose joins are counted: others can forge any number of them. */
const MOST_NODES = 384;

/** The first attempt to form a ring that has a record of its own. */
const FIRST_SEARCH = 4;
/** Later there is one after so many attempts. */
const OFTEN = 16;

/** A ring that stands for so many milliseconds is noted, however many there were before. */
const SETTLED = 5000;

/** These may come again and again without a change of the ring. */
const LIMITED: readonly RecordKind[] = ['stall', 'disk', 'goodbye', 'asked'];

/** Share of the token timeout that the disk may take without a record. */
const SLOW = 0.2;

/** Writes down why the membership of this node changes. The ring calls it only when something is wrong, or new. */
export class HistoryRecorder implements MembershipFollower {
  private running = false;
  private present: RingState = 'operational';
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
  private verdict: Omit<Noted<'quorum'>, 'kind'> | undefined;
  /** What the last record about the quorum says. */
  private quorate: boolean | undefined;
  private readonly allowances = new Map<RecordKind, Allowance>();
  /** The present change of the ring is noted. If not, there were too many. */
  private told = true;
  /** The present ring, if it is not noted yet. */
  private untold: Omit<Noted<'ring'>, 'sent' | 'heard'> | undefined;
  private omitted = 0;
  private readonly links = new Map<string, string>();
  private described = '';

  constructor(
    private readonly clock: Clock,
    private readonly store: HistoryStore | undefined,
    private readonly ofRing: () => Pick<Totem, 'tokenTrail' | 'counters'>,
  ) {}

  started(configuration: Configuration): void {
    this.running = true;
    this.configured(configuration);
    this.note({ kind: 'start' });
  }

  /** The node has these settings from now on. */
  configured(configuration: Configuration): void {
    const names = configuration.nodes.flatMap(({ nodeId, name }) => (name ? [[`${nodeId}`, name]] : []));
    const node: Noted<'node'> = {
      kind: 'node',
      format: FORMAT,
      node: configuration.local.nodeId,
      cluster: configuration.clusterName,
      names: Object.fromEntries(names) as Record<string, string>,
      settings: sharedSettings(configuration),
    };
    const described = JSON.stringify(node);
    if (described === this.described) return;
    this.described = described;
    this.store?.begin(recordLine({ ...this.times(), ...node }));
  }

  state(state: RingState, why: string, code?: GatherReason): void {
    const before = this.present;
    this.present = state;
    if (state !== 'gather') return;
    this.rounds++;
    if (before !== 'operational') return this.searching();
    this.leftAt = this.clock.now();
    if (this.ring === '') return;
    this.told = this.allows('left');
    if (!this.told) this.omitted++;
    const { sentTo, age, resent } = this.ofRing().tokenTrail();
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

  joinHeard(from: NodeId, goodbye: boolean): void {
    if (this.heard.size < MOST_NODES || this.heard.has(from))
      this.heard.set(from, (this.heard.get(from) ?? 0) + 1);
    if (!goodbye || !this.members.includes(from) || this.farewells.has(from)) return;
    this.farewells.add(from);
    this.note({ kind: 'goodbye', from });
  }

  configuration({ kind, ring, members, left, joined }: RingConfiguration): void {
    if (kind === 'transitional') {
      this.left = left;
      return;
    }
    this.ring = formatRing(ring);
    this.members = members;
    this.installedAt = this.clock.now();
    this.untold = {
      kind: 'ring',
      ring: this.ring,
      ...{ members, left: this.left, joined },
      rounds: this.rounds,
      took: Math.round(this.installedAt - this.leftAt),
    };
    if (this.told) this.tellRing();
    this.resent = this.ofRing().tokenTrail().resent;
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
    const all = this.ofRing().counters().get('srp.memb_join_tx') ?? 0;
    const joins = { sent: all - this.joinsSent, heard: Object.fromEntries(this.heard) };
    this.joinsSent = all;
    this.heard.clear();
    return joins;
  }

  synchronised(): void {
    const resent = this.ofRing().tokenTrail().resent - this.resent;
    this.note({ kind: 'synchronised', took: Math.round(this.clock.now() - this.installedAt), resent });
  }

  quorum(quorate: boolean, why: string): void {
    this.verdict = { quorate, why };
    this.tellQuorum();
  }

  private tellQuorum(): void {
    const { running, told, verdict } = this;
    if (!running || !told || verdict === undefined || verdict.quorate === this.quorate) return;
    if (!this.allows('quorum')) return;
    this.quorate = verdict.quorate;
    this.note({ kind: 'quorum', ...verdict });
  }

  /** Notes what has changed since the last call, once a second. */
  linksSeen(links: readonly LinkStatus[]): void {
    if (this.present === 'operational' && this.clock.now() - this.installedAt > SETTLED) {
      this.tellRing();
      this.tellQuorum();
    }
    for (const own of links) {
      this.linkSeen(own.link, 0, own);
      for (const peer of own.peers ?? []) this.linkSeen(own.link, peer.nodeId, peer);
    }
  }

  stalled(time: number): void {
    this.note({ kind: 'stall', time: Math.round(time) });
  }

  asked(code: GatherReason, why: string, stall?: RingStall['cause']): void {
    this.note({ kind: 'asked', why, code, stall });
  }

  ended(how: string, why: string, code?: ShutdownReason): void {
    this.note({ kind: 'end', how, why, code });
    this.running = false;
  }

  /** The same ring ids, with a record when the ring has to wait for the disk. */
  watchDisk(ids: RingIdStore, token: () => number): RingIdStore {
    return {
      load: () => ids.load(),
      prepare: (sequence) => ids.prepare(sequence),
      reserve: (sequence, done) => {
        const asked = this.clock.now();
        ids.reserve(sequence, (error) => {
          const time = this.clock.now() - asked;
          if (time > SLOW * token()) this.note({ kind: 'disk', time: Math.round(time) });
          done(error);
        });
      },
    };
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

  private note(noted: Noted): void {
    if (!this.running) return;
    const { kind } = noted;
    if (!this.told && (kind === 'left' || kind === 'synchronised')) return;
    if (LIMITED.includes(kind) && !this.allows(kind)) {
      this.omitted++;
      return;
    }
    if (this.omitted > 0)
      this.add({ kind: 'gap', records: this.omitted, why: 'the same happened again and again' });
    this.omitted = 0;
    this.add(noted);
  }

  private add(noted: Noted): void {
    this.store?.add(recordLine({ ...this.times(), ...noted }));
  }

  private allows(kind: RecordKind): boolean {
    let allowance = this.allowances.get(kind);
    if (allowance === undefined) this.allowances.set(kind, (allowance = new Allowance()));
    return allowance.take(this.clock.now());
  }

  private times() {
    return { at: Math.round(this.clock.wall()), up: Math.round(this.clock.now()) };
  }
}

/** The settings that every member needs alike. There is no secret among them. */
function sharedSettings({ totem, transport, transportSettings, nodes }: Configuration) {
  const { knet } = transportSettings;
  return {
    nodelist: nodes
      .map(({ nodeId }) => nodeId)
      .sort((a, b) => a - b)
      .join(' '),
    transport,
    token: `${totem.token}`,
    consensus: `${totem.consensus}`,
    ...(knet === undefined ? {} : { crypto_cipher: knet.cipher, crypto_hash: knet.hash }),
  };
}
