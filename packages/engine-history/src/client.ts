import { empty, type LinePage, type LinesWanted, type NodeId } from '@coterie/sdk';
import { Channel, Connections, checkDaemonOptions, type DaemonOptions } from '@coterie/sdk/client';
import { checkArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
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
 * The kind of lines to read. `history` selects the node's records of its membership, quorum and links. `log` selects
 * the most recent lines of its log. Each line is a JSON object whose `at` property contains its time.
 */
export type KeptKind = keyof typeof Kind;

/**
 * A node and its availability. `state` is one of the following:
 * - `answers`: the node's history and log can be read.
 * - `silent`: the node is in the ring, but has not answered.
 * - `absent`: the node is not in the ring.
 */
export interface HistoryNode {
  readonly node: NodeId;
  readonly state: keyof typeof State;
}

/** One page of lines from a node's history or log. */
export interface HistoryPage extends LinePage {
  /** The node's wall clock when it answered, in milliseconds since 1970. */
  readonly time: number;
}

const states = Object.keys(State) as (keyof typeof State)[];

/**
 * A client that reads the history and the log of any node in the cluster through the local daemon. Every method can
 * throw the errors of `Connection.call`.
 */
export class HistoryClient implements AsyncDisposable {
  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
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

  /**
   * Lists all nodes and reports which of them answer. The call takes two seconds if a node does not answer, and ten
   * seconds if there is no ring.
   */
  async nodes(): Promise<readonly HistoryNode[]> {
    const nodes = await this.channel.ask(HistoryRequest.nodes, empty, undefined, Nodes);
    return nodes.map(({ node, state }) => ({ node, state: states[state] ?? 'silent' }));
  }

  /**
   * Reads one page of a node's history or log, by default the newest page.
   * @throws ServiceError NOT_EXIST if the node is not in the ring, TIMEOUT if it does not answer within five seconds,
   * or NOT_SUPPORTED if it does not keep this kind of lines
   */
  async read(node: NodeId, kind: KeptKind, wanted: LinesWanted = {}): Promise<HistoryPage> {
    checkArgument('kind', kind, Object.keys(Kind));
    refuseUnknownOptions(checkArgument('wanted', wanted, 'object'), ['from', 'before']);
    const [direction, position] =
      'from' in wanted ? [Direction.from, wanted.from] : [Direction.before, wanted.before ?? NEWEST];
    const query = { node, kind: Kind[kind], direction, position };
    const answer = await this.channel.ask(HistoryRequest.lines, LinesQuery, query, Lines);
    const { time, begin, end, text } = answer;
    const [head = '', ...lines] = new TextDecoder().decode(text).split('\n');
    return { time, begin, end, head, lines };
  }

  /**
   * Returns the plugins that a node runs, as a map from each plugin's name to its package.
   * @throws ServiceError in the same cases as {@link read}
   */
  async plugins(node: NodeId): Promise<ReadonlyMap<string, string>> {
    const query = { node, kind: PLUGINS_KIND, direction: Direction.from, position: 0 };
    const { text } = await this.channel.ask(HistoryRequest.lines, LinesQuery, query, Lines);
    const lines = new TextDecoder().decode(text).matchAll(/^(\S+) (.+)$/gm);
    return new Map(Array.from(lines, ([, name, from]) => [name!, from!]));
  }

  /**
   * Yields the pages of a node's history or log, starting with the newest page. Leave the loop when you have read
   * enough.
   */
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
