import { formatRing, type NodeId, type RingId } from '@coterie/sdk';
import type { Checker, SimulatedCluster, TraceEvent } from '@coterie/testkit';
import {
  MCAST_ENCAPSULATED,
  MCAST_SIZE,
  McastHeader,
  PacketType,
  decodeCommitToken,
  decodeJoin,
  decodeMcastHeader,
  gatherReasons,
  type CommitToken,
} from '@coterie/totem/internal';

/** An event, which is one line of the text. */
interface Line {
  readonly at: number;
  /** The columns for the node, its state and its ring. */
  readonly columns: string;
  readonly what: string;
  /** The message at the end of the line. The text leaves the line out unless the message contains a quotation. */
  readonly message?: string;
  readonly rest?: string;
}

/** Why a node leaves its ring and looks for another, in plain English. */
const causes: Readonly<Record<string, string>> = {
  [gatherReasons.interfaceChanged]: 'looks for other nodes',
  [gatherReasons.tokenLost]: 'misses the token, and looks for a new ring',
  [gatherReasons.join]: 'hears a join, and looks for a common ring',
  [gatherReasons.joinWithNews]: 'hears a join, and looks for a common ring',
  [gatherReasons.foreignRing]: 'hears of another ring, and looks for a common one',
  [gatherReasons.foreignMessage]: 'hears a message of another ring, and looks for a common one',
  [gatherReasons.consensusTimeout]: 'gives up the nodes that have not answered',
};

/**
 * Writes down what the nodes of a cluster do, with a line for each event, for people who want to learn how Totem works. It leaves
 * out visits of the token without messages, and all messages except those with a text in quotation marks.
 */
export class Story implements Checker {
  private readonly lines: Line[] = [];
  private readonly states = new Map<NodeId, string>();
  private readonly rings = new Map<NodeId, string>();
  private readonly lastJoins = new Map<NodeId, string>();
  /** The quotations from the messages. */
  private readonly quotes = new Map<string, string>();
  private readonly begin: number;
  private lastPacket: Uint8Array | undefined;

  /** The text begins with the next event. */
  constructor(private readonly world: SimulatedCluster) {
    this.begin = world.now;
    for (const { id, state, view } of world.nodes) {
      this.states.set(id, state);
      if (view !== undefined) this.rings.set(id, formatRing(view.ring));
    }
    world.trace.attach(this);
    world.network.filter = (from, to, bytes) => {
      // The network calls this once for each receiver of a broadcast.
      if (bytes !== this.lastPacket) this.packet(from, to, bytes);
      this.lastPacket = bytes;
      return true;
    };
  }

  text(): string {
    const lines = this.lines.flatMap(({ at, columns, what, message, rest = '' }) => {
      const quote = message === undefined ? '' : this.quotes.get(message);
      const time = (at - this.begin).toFixed(1).padStart(7);
      return quote === undefined ? [] : [`${time}  ${columns}  ${what}${quote}${rest}`];
    });
    return [`${'ms'.padStart(7)}  ${columnsOf('node', 'state', 'ring')}  event`, ...lines].join('\n');
  }

  /** Whether a node has sent a message with this quotation. */
  tells(quote: string): boolean {
    return [...this.quotes.values()].includes(quote);
  }

  observe(event: TraceEvent): void {
    const { node } = event;
    switch (event.kind) {
      case 'start':
        return this.tell(node, 'starts');
      case 'fail':
        return this.tell(node, 'crashes');
      case 'fault':
        return this.tell(0, event.what);
      case 'state':
        return this.state(node, event.state, event.cause);
      case 'transitional': {
        const others = event.members.filter((member) => member !== node);
        if (event.members.length === 0) return;
        return this.tell(
          node,
          `leaves its old ring, ${others.length === 0 ? 'alone' : `together with ${list(others)}`}`,
        );
      }
      case 'regular':
        this.rings.set(node, formatRing(event.ring));
        return this.tell(
          node,
          event.members.length === 1
            ? 'has a ring of its own'
            : `is on the new ring, whose members are ${list(event.members)}`,
        );
      case 'synchronised':
        return this.tell(node, 'knows that the engines of all members agree: programs may send');
      case 'originate':
        return this.tellMessage(node, 'has the token, and sends ', event.ring, event.seq);
      case 'deliver':
        return this.tellMessage(node, 'delivers ', event.ring, event.seq, ` from node ${event.from}`);
      default:
        return;
    }
  }

  finish(): void {}

  private state(node: NodeId, state: string, cause: string): void {
    const before = this.states.get(node);
    this.states.set(node, state);
    // A node can enter this state again when it learns of more nodes. Its next join then says what it has learnt.
    if (state === 'gather' && (before !== 'gather' || cause === gatherReasons.consensusTimeout))
      this.tell(node, causes[cause] ?? `looks for a new ring: ${cause}`);
  }

  private packet(from: NodeId, to: NodeId, bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    switch (bytes[3]) {
      case PacketType.join: {
        const { join } = decodeJoin(view, 0, bytes.length);
        if (join !== undefined) this.join(from, join.proc, join.failed);
        return;
      }
      case PacketType.commitToken: {
        const { token } = decodeCommitToken(view, 0, bytes.length);
        if (token !== undefined && from !== to) this.commitToken(from, to, token);
        return;
      }
      case PacketType.mergeDetect:
        return this.tell(from, 'tells others that its ring exists');
      case PacketType.mcast:
        return this.message(from, view);
      default:
        return;
    }
  }

  /** Nodes repeat their joins, so the text has only those that differ from the last one. */
  private join(from: NodeId, seen: readonly NodeId[], failed: readonly NodeId[]): void {
    const what = `sends a join: it knows ${list(seen)}${failed.length > 0 ? `; ${list(failed)} has failed` : ''}`;
    if (this.lastJoins.get(from) === what) return;
    this.lastJoins.set(from, what);
    // A node that hears no other node agrees with itself at once, and has left this state when the join is sent.
    this.tell(from, what, 'gather');
  }

  private commitToken(from: NodeId, to: NodeId, token: CommitToken): void {
    const ring = formatRing({ representative: token.representative, sequence: token.ringSequence });
    const next = `the commit token to node ${to}`;
    if (this.states.get(from) !== 'commit') this.tell(from, `reads what the others have, and passes ${next}`);
    else if (from === token.representative) this.tell(from, `proposes ring ${ring}: it sends ${next}`);
    else this.tell(from, `adds what it has of its old ring, and passes ${next}`);
  }

  private message(from: NodeId, view: DataView): void {
    const header = new McastHeader();
    if (decodeMcastHeader(view, 0, view.byteLength, header) !== undefined) return;
    const again = header.encapsulated === MCAST_ENCAPSULATED;
    if (again && decodeMcastHeader(view, MCAST_SIZE, view.byteLength - MCAST_SIZE, header) !== undefined)
      return;
    const ring = { representative: header.representative, sequence: header.ringSequence };
    const [quote] = /"[^"]+"/.exec(new TextDecoder('latin1').decode(view)) ?? [];
    if (quote !== undefined) this.quotes.set(key(ring, header.seq), quote);
    if (again) this.tellMessage(from, 'sends again what another member lacks: ', ring, header.seq);
  }

  private tellMessage(node: NodeId, what: string, ring: RingId, seq: number, rest = ''): void {
    const columns = this.columns(node);
    this.lines.push({
      at: this.world.now,
      columns,
      what: `${what}message ${seq}, `,
      message: key(ring, seq),
      rest: rest === '' ? '' : `,${rest}`,
    });
  }

  /** @param node 0 for an event that concerns the whole cluster */
  private tell(node: NodeId, what: string, state?: string): void {
    this.lines.push({ at: this.world.now, columns: this.columns(node, state), what });
  }

  private columns(node: NodeId, state = this.states.get(node)): string {
    return node === 0
      ? columnsOf('', '', '')
      : columnsOf(`${node}`, state || '-', this.rings.get(node) ?? '-');
  }
}

function columnsOf(node: string, state: string, ring: string): string {
  return `${node.padEnd(4)}  ${state.padEnd(11)}  ${ring.padEnd(4)}`;
}

function key(ring: RingId, seq: number): string {
  return `${formatRing(ring)} ${seq}`;
}

/** `node 1`, `nodes 1, 2 and 3` */
function list(nodes: readonly NodeId[]): string {
  if (nodes.length === 1) return `node ${nodes[0]}`;
  return `nodes ${nodes.slice(0, -1).join(', ')} and ${nodes.at(-1)}`;
}
