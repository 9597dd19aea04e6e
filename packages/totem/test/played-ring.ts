import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '@coterie/totem';
import {
  commitTokenSize,
  decodeCommitToken,
  decodeMcastHeader,
  decodeOrfToken,
  encodeCommitToken,
  encodeJoin,
  encodeMergeDetect,
  encodeOrfToken,
  joinSize,
  MAX_RTR,
  MCAST_ENCAPSULATED,
  MCAST_PLAIN,
  MCAST_SIZE,
  McastHeader,
  MERGE_DETECT_SIZE,
  OrfToken,
  orfTokenSize,
  PacketType,
  type CommitEntry,
  type CommitToken,
  type Join,
  type RingContext,
} from '@coterie/totem/internal';
import type { PacketRing } from './packet-ring.js';
import { type SimulatedNode, World } from './simulation.js';
import { mcastOf } from './wire/packets.js';

/** A join: the nodes that its sender has heard of, and those that it has given up. `nodeId: 0` makes it a LEAVE. */
export function joinOf(from: NodeId, said: Omit<Join, 'nodeId' | 'systemFrom'> & Partial<Join>): Uint8Array {
  const bytes = new Uint8Array(joinSize(said.proc.length, said.failed.length));
  encodeJoin({ nodeId: from, systemFrom: from, ...said }, new DataView(bytes.buffer), 0);
  return bytes;
}

/** The merge detect of a node that has a ring of its own. */
export function mergeDetectOf(from: NodeId, ringSequence: number): Uint8Array {
  const bytes = new Uint8Array(MERGE_DETECT_SIZE);
  const said = { nodeId: from, systemFrom: from, representative: from, ringSequence };
  encodeMergeDetect(said, new DataView(bytes.buffer), 0);
  return bytes;
}

/** A commit token for a ring of these members. The first `filled` members have entered what they have. */
export function commitToken(
  ringSequence: number,
  filled: number,
  members: readonly NodeId[],
  first: Partial<CommitEntry> = {},
): Uint8Array {
  const fresh = { representative: 1, ringSequence: 8, aru: 0, highDelivered: 0, receivedFlag: 1 };
  const entries = members.map((_, i) => ({ ...fresh, ...(i === 0 ? first : {}) }));
  const token = { nodeId: members[0]!, tokenSeq: 1, representative: members[0]!, ringSequence };
  return commitBytes({ ...token, retransFlag: 0, membIndex: filled, members, entries });
}

export function commitBytes(token: CommitToken): Uint8Array {
  const bytes = new Uint8Array(commitTokenSize(token.members.length));
  encodeCommitToken(token, new DataView(bytes.buffer), 0);
  return bytes;
}

/** A request for retransmission of a message of this ring, or of another one. */
export type Request = readonly [seq: number, ringSequence?: number];

export type TokenFields = Partial<
  Omit<OrfToken, 'rtrCount' | 'rtrRepresentative' | 'rtrRingSequence' | 'rtrSeq'>
> & { readonly requests?: readonly Request[] };

/** The packets that the node has sent. */
export interface Heard {
  /** The numbers of its messages, in the order in which it has sent them. */
  readonly sent: readonly number[];
  /** How many of them have left behind the token. */
  readonly behind: number;
  /** The numbers that the old messages had on the old ring, if the node sends them again in recovery. */
  readonly recovered: readonly number[];
  /** The token as the node has passed it on, or undefined, and the numbers of the messages that it requests. */
  readonly token: OrfToken | undefined;
  readonly requests: readonly number[];
  /** The types of all other packets, see {@link PacketType}. */
  readonly others: readonly number[];
}

const MEMBERS = [1, 3] as const;

/** A ring of nodes 1 and 3, of which one runs. The test sends the packets of the other and makes time pass. */
export class PlayedRing {
  readonly world: World;
  readonly node: SimulatedNode;
  readonly other: NodeId;
  ringSequence = 0;
  /** The last commit token that the node has passed on. */
  committed: CommitToken | undefined;
  private packets: Uint8Array[] = [];
  private last = new OrfToken();

  /** The ring is in recovery. @param me the node that runs; node 1 is the representative */
  constructor(settings: Partial<TotemSettings> = {}, me: 1 | 3 = 3) {
    const world = (this.world = new World(1, MEMBERS, settings));
    world.packets = true;
    world.filter = (_from, _to, bytes) => {
      this.packets.push(bytes);
      return true;
    };
    this.other = me === 1 ? 3 : 1;
    this.node = world.start(me);
    assert.ok(world.schedule.runUntil(() => world.stable(), 5000));
    this.form();
  }

  get context(): RingContext {
    return (this.node.totem as PacketRing).context;
  }

  /** The last number that a message got from the token. */
  get seq(): number {
    return this.last.seq;
  }

  /**
   * Forms a ring up to its recovery. If the node is the representative, it has sent the first token.
   * @param entry what the other node enters in the commit token
   */
  form(entry: Partial<CommitEntry> = {}): void {
    const { node, other } = this;
    const { sequence } = this.context.ring;
    this.heard();
    for (let i = 0; i < 2; i++)
      node.receive(joinOf(other, { proc: MEMBERS, failed: [], ringSequence: sequence }));
    if (other === 1) node.receive(commitToken(sequence + 4, 1, MEMBERS, entry));
    this.last = new OrfToken();
    // The commit token comes twice. After the second time the representative sends the ring's token.
    for (let rounds = 0; rounds < 2 && this.passCommitToken(entry); rounds++);
    assert.equal(node.totem.state, 'recovery');
    this.ringSequence = this.context.ring.sequence;
  }

  private passCommitToken(entry: Partial<CommitEntry>): boolean {
    const bytes = this.packets.findLast((packet) => packet[3] === PacketType.commitToken);
    if (bytes === undefined) return false;
    this.packets = [];
    const { token } = decodeCommitToken(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
    assert.ok(token);
    this.committed = token;
    if (token.membIndex < MEMBERS.length) Object.assign(token.entries[token.membIndex++]!, entry);
    this.node.receive(commitBytes({ ...token, nodeId: this.other }));
    return true;
  }

  /** Lets the token go round until the ring is installed and the node has sent the messages of its synchronisation. */
  install(): this {
    for (let i = 0; i < 4; i++) this.visit();
    assert.equal(this.node.totem.state, 'operational');
    while (this.visit().sent.length > 0);
    this.node.totem.synchronised();
    return this;
  }

  /** Queues this number of messages, each in a packet of its own. */
  queue(count: number): void {
    for (let i = 0; i < count; i++) assert.ok(this.node.totem.multicast('a', Uint8Array.of(0)));
  }

  /** The token comes back to the node, unchanged except for these fields. */
  visit({ requests = [], ...fields }: TokenFields = {}): Heard {
    const token = Object.assign(new OrfToken(), this.last, {
      ...{ nodeId: this.other, representative: 1, ringSequence: this.ringSequence },
      ...{ tokenSeq: (this.last.tokenSeq + 1) >>> 0, rtrCount: requests.length },
      ...fields,
    });
    requests.forEach(([seq, ringSequence = this.ringSequence], i) => {
      token.rtrRepresentative[i] = 1;
      token.rtrRingSequence[i] = ringSequence;
      token.rtrSeq[i] = seq;
    });
    const bytes = new Uint8Array(orfTokenSize(MAX_RTR));
    const length = encodeOrfToken(token, new DataView(bytes.buffer), 0);
    this.node.receive(bytes.subarray(0, length));
    return this.heard();
  }

  /** A node sends the message with this number, on this ring or another one. Its text is the number. */
  say(seq: number, from = this.other, ringSequence = this.ringSequence): void {
    this.node.receive(this.message(seq, from, ringSequence));
  }

  /** In recovery, the other node sends a message of an old ring again. The message has this number on the new ring. */
  sayAgain(seq: number, old: { seq: number; from: NodeId; ringSequence: number }): void {
    const message = this.message(old.seq, old.from, old.ringSequence);
    this.node.receive(mcastOf(this.header(seq, this.other, this.ringSequence), MCAST_ENCAPSULATED, message));
  }

  /** The bytes of {@link say}. */
  message(seq: number, from = this.other, ringSequence = this.ringSequence, text = `${seq}`): Uint8Array {
    const payload = new TextEncoder().encode(`a${text}\0`);
    return mcastOf(this.header(seq, from, ringSequence), MCAST_PLAIN, payload);
  }

  private header(seq: number, from: NodeId, ringSequence: number): McastHeader {
    const sender = { nodeId: from, systemFrom: from, representative: 1, ringSequence };
    return Object.assign(new McastHeader(), { ...sender, seq, thisSeqno: seq });
  }

  /** The packets that the node has sent since the last call. */
  heard(): Heard {
    const header = new McastHeader();
    const sent: number[] = [];
    const recovered: number[] = [];
    const others: number[] = [];
    let token: OrfToken | undefined;
    let behind = 0;
    for (const bytes of this.packets.splice(0)) {
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      if (bytes[3] === PacketType.mcast) {
        assert.equal(decodeMcastHeader(view, 0, bytes.length, header), undefined);
        sent.push(header.seq);
        if (token !== undefined) behind++;
        if (header.encapsulated === MCAST_ENCAPSULATED) {
          decodeMcastHeader(view, MCAST_SIZE, bytes.length - MCAST_SIZE, header);
          recovered.push(header.seq);
        }
      } else if (bytes[3] === PacketType.orfToken) {
        token = new OrfToken();
        assert.equal(decodeOrfToken(view, 0, bytes.length, token), undefined);
        this.last = token;
      } else others.push(bytes[3]!);
    }
    return {
      sent,
      behind,
      recovered,
      token,
      others,
      requests: [...(token?.rtrSeq.subarray(0, token.rtrCount) ?? [])],
    };
  }
}
