import { CoterieError, CsError, empty, rest, struct, u32, type NodeId } from '@coterie/sdk';
import { Channel, Connections, checkDaemonOptions, unless, type DaemonOptions } from '@coterie/sdk/client';
import { checkArgument, checkOptions } from '@coterie/sdk/portable';
import * as lib from './client-wire.js';
import { CfgEvent, CfgRequest, Reply, Shutdown } from './client-wire.js';
import './errors.js';
import { readLinks, type NodeLink } from './link-wire.js';
import type { ReloadResult } from './reload-wire.js';

export type { NodeLink } from './link-wire.js';
export type { NodeReport, ReloadResult } from './reload-wire.js';

const CFG = { service: 1, requests: CfgRequest, plugin: '@coterie/engine-cfg' };
/** The number of the service `reload`, which gives more details than cfg. */
const RELOAD = 72;

export type CfgClientOptions = DaemonOptions;

/** The first link to a node. */
export interface Link {
  readonly reachable: boolean;
  /** The number of message bytes that fit into one packet. */
  readonly mtu: number;
  /** The address of the node, as text. */
  readonly address: string;
}

/** The state of another node as this node sees it. */
export interface NodeState {
  readonly nodeId: NodeId;
  /**
   * With the udp and udpu transports, whether the node is in this node's ring. With knet, whether any link to the node
   * is connected.
   */
  readonly reachable: boolean;
  readonly link: Omit<Link, 'reachable'>;
  /** All links to the node. For the local node, the list contains at most one link. */
  readonly links: readonly NodeLink[];
}

/**
 * How the daemon shuts down:
 * - `request`: only if no program objects
 * - `regardless`: after all programs have answered, even if they object
 * - `immediate`: without asking the programs
 */
export type ShutdownKind = keyof typeof Shutdown;

/** A daemon's question whether it may shut down. Every program that receives the question must answer it. */
export interface ShutdownQuestion {
  readonly how: ShutdownKind;
  /**
   * Answers the question.
   * @param mind true to object to the shutdown. The daemon then refuses a shutdown of the kind `request`.
   */
  answer(mind: boolean): Promise<void>;
}

/**
 * A client that manages the daemons themselves. It reports their addresses and links, reloads their configuration and
 * shuts them down. Every method can throw the errors of `Connection.call`.
 */
export class CfgClient implements AsyncDisposable {
  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: CfgClientOptions = {}): Promise<CfgClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new CfgClient(connections, await Channel.open(connections, CFG, signal));
  }

  async localNode(): Promise<NodeId> {
    const { node } = await this.channel.ask(CfgRequest.localNode, empty, undefined, lib.LocalNode);
    return node;
  }

  /** Returns the state of a node, by default the local node. Returns undefined if the node is not in the nodelist. */
  async nodeState(nodeId?: NodeId): Promise<NodeState | undefined> {
    const query = { node: nodeId ?? (await this.localNode()), version: lib.STATUS_VERSION };
    const status = this.channel.ask(CfgRequest.nodeStatus, lib.NodeStatusQuery, query, Status);
    // A node outside the nodelist is an error with knet, and a node without links with udp.
    const answer = await unless(undefined, [CsError.FAILED_OPERATION], status);
    if (answer === undefined) return undefined;
    const { reachable, links } = readLinks(answer.tail);
    const [first] = links;
    if (first === undefined) return undefined;
    const link = { mtu: first.mtu, address: first.destination || first.source };
    return { nodeId: answer.node, reachable, link, links };
  }

  /**
   * Stops a node immediately.
   * @param reason a text of at most 255 bytes, which that node writes to its log
   * @throws ServiceError NOT_EXIST if the node is not in the ring
   */
  async kill(node: NodeId, reason: string): Promise<void> {
    await this.channel.call(CfgRequest.kill, lib.KillRequest, { node, reason }, empty);
  }

  /**
   * Shuts down the local daemon.
   * @throws ServiceError BUSY if a program objects or does not answer within `cfg.shutdown_timeout`, or EXIST if the
   * daemon is already asking its programs about a shutdown
   */
  async shutdown(how: ShutdownKind = 'request'): Promise<void> {
    checkArgument('how', how, kinds);
    await this.channel.call(CfgRequest.tryShutdown, lib.TryShutdown, { how: Shutdown[how] }, empty);
  }

  /**
   * Reloads corosync.conf on all nodes, unless any node finds an error in its file. If the ring changes in the
   * meantime, the nodes check their files again.
   * @throws ServiceError TRY_AGAIN if another reload is in progress, or TIMEOUT if a node does not answer within 10
   * seconds plus the `token` and `consensus` timeouts
   */
  async reload(): Promise<ReloadResult> {
    const { ReloadAnswer, ReloadRequest } = await import('./reload-wire.js');
    await using reload = await this.connections.connect({ service: RELOAD, requests: ReloadRequest });
    const { result } = await reload.call(ReloadRequest.reload, empty, undefined, ReloadAnswer);
    return result;
  }

  /**
   * Distributes a new key file to all nodes, and resolves when they no longer accept the old key. Only root and the
   * daemon's user may call this method.
   * @throws ServiceError TRY_AGAIN if another rotation is in progress
   * @throws CoterieError COTERIE_E_KEY_ROTATION if the rotation fails
   */
  async rotateKey(): Promise<void> {
    const { ReloadRequest, RotationAnswer } = await import('./reload-wire.js');
    await using reload = await this.connections.connect({ service: RELOAD, requests: ReloadRequest });
    const failures = await reload.call(ReloadRequest.rotateKey, empty, undefined, RotationAnswer);
    if (failures.length > 0) throw new CoterieError('COTERIE_E_KEY_ROTATION', failures.join('\n'));
  }

  /** Makes the local daemon reopen its log files by name, for example after they have been rotated. */
  async reopenLogs(): Promise<void> {
    await this.channel.call(CfgRequest.reopenLogs, empty, undefined, empty);
  }

  /**
   * Yields a question each time the local daemon asks whether it may shut down. The iteration continues until you leave
   * the loop or close this client. If a program does not answer in time, the daemon refuses the shutdown.
   */
  shutdowns(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<ShutdownQuestion, void> {
    const own = new Connections(this.connections);
    return own.loop(this.questions(own, checkOptions(options, { signal: 'signal' })));
  }

  async close(): Promise<void> {
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async *questions(
    own: Connections,
    options: { readonly signal?: AbortSignal },
  ): AsyncGenerator<ShutdownQuestion, void> {
    const connection = await own.connect(CFG, options.signal);
    const questions = connection.events(CfgEvent.shutdown, lib.ShutdownQuestion, options);
    await connection.call(CfgRequest.track, lib.Track, { flags: 0 }, empty);
    for await (const { how } of questions) {
      yield {
        how: kinds[how] ?? 'request',
        answer: async (mind) => {
          const reply = checkArgument('mind', mind, 'flag') ? Reply.no : Reply.yes;
          await connection.call(CfgRequest.replyToShutdown, lib.ShutdownReply, { reply }, empty);
        },
      };
    }
  }
}

const Status = struct({ version: u32, node: u32, tail: rest });
const kinds = Object.keys(Shutdown) as readonly ShutdownKind[];
