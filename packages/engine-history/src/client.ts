import { empty, type LinePage, type LinesWanted, type NodeId } from '@coterie/sdk';
import { Channel, Connections, checkDaemonOptions, type DaemonOptions } from '@coterie/sdk/client';
import { checkArgument } from '@coterie/sdk/portable';
import {
  Direction,
  HistoryRequest,
  Kind,
  Lines,
  LinesQuery,
  NEWEST,
  Nodes,
  PLUGINS_KIND,
  SERVICE,
  State,
} from './wire.js';

export type HistoryClientOptions = DaemonOptions;

/**
 * The kind of lines to read. `history`: what a node has recorded about its membership, quorum and links. `log`: the
 * last lines of its log. Each line is a JSON object with its time in `at`.
 */
export type KeptKind = keyof typeof Kind;

/**
 * A node and its availability. `answers`: its lines can be read. `silent`: it is in the ring, but has not answered.
 * `absent`: it is not in the ring.
 */
export interface HistoryNode {
  readonly node: NodeId;
  readonly state: keyof typeof State;
}

/** A page of a node's lines. */
export interface HistoryPage extends LinePage {
  /** The node's wall clock when it answered, in milliseconds since 1970. */
  readonly time: number;
}

const states = Object.keys(State) as (keyof typeof State)[];

/**
 * Reads what the nodes of the cluster have recorded, through the local daemon. Every method throws the errors of
 * `Connection.call`.
 */
export class HistoryClient implements AsyncDisposable {
  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /** @throws CoterieError COTERIE_E_CLIENT_*, as `connect` of the SDK */
  static async connect(options: HistoryClientOptions = {}): Promise<HistoryClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    const service = { service: SERVICE, requests: HistoryRequest, plugin: '@coterie/engine-history' };
    return new HistoryClient(connections, await Channel.open(connections, service, signal));
  }

  /** The id of the daemon's node. */
  get node(): NodeId {
    return this.channel.nodeId;
  }

  /** All nodes, and which of them answer. Takes two seconds if one of them is silent, and ten if there is no ring. */
  async nodes(): Promise<readonly HistoryNode[]> {
    const nodes = await this.channel.ask(HistoryRequest.nodes, empty, undefined, Nodes);
    return nodes.map(({ node, state }) => ({ node, state: states[state] ?? 'silent' }));
  }

  /**
   * Reads a page of a node, by default the newest. Throws ServiceError with NOT_EXIST if the node is not in the ring,
   * with TIMEOUT if it does not answer in five seconds, and with NOT_SUPPORTED if it does not keep these lines.
   */
  async read(node: NodeId, kind: KeptKind, wanted: LinesWanted = {}): Promise<HistoryPage> {
    checkArgument('kind', kind, Object.keys(Kind));
    checkArgument('wanted', wanted, 'object');
    const [direction, position] =
      'from' in wanted ? [Direction.from, wanted.from] : [Direction.before, wanted.before ?? NEWEST];
    const query = { node, kind: Kind[kind], direction, position };
    const answer = await this.channel.ask(HistoryRequest.lines, LinesQuery, query, Lines);
    const { time, begin, end, text } = answer;
    const [head = '', ...lines] = new TextDecoder().decode(text).split('\n');
    return { time, begin, end, head, lines };
  }

  /**
   * The packages of the plugins that a node runs, by the names of the plugins. Throws like {@link read}, and with
   * INVALID_PARAM for a node of release 0.1.4 or earlier.
   */
  async plugins(node: NodeId): Promise<ReadonlyMap<string, string>> {
    const query = { node, kind: PLUGINS_KIND, direction: Direction.from, position: 0 };
    const { text } = await this.channel.ask(HistoryRequest.lines, LinesQuery, query, Lines);
    const lines = new TextDecoder().decode(text).matchAll(/^(\S+) (.+)$/gm);
    return new Map(Array.from(lines, ([, name, from]) => [name!, from!]));
  }

  /** The pages of a node, the newest first. End the loop when you have enough. */
  async *pages(node: NodeId, kind: KeptKind): AsyncGenerator<HistoryPage, void> {
    for (let before = NEWEST; ;) {
      const page = await this.read(node, kind, { before });
      // A node that is out of order must not keep the loop going.
      if (page.lines.length === 0 || page.begin >= before) return;
      yield page;
      before = page.begin;
    }
  }

  async close(): Promise<void> {
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
