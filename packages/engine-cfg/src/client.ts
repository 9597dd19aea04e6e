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
  /** The number of bytes of a message that fit into a packet. */
  readonly mtu: number;
  /** The address of the node, as text. */
  readonly address: string;
}

/** The state of another node as this node sees it. */
export interface NodeState {
  readonly nodeId: NodeId;
  /** Whether the node is in this node's ring (udp and udpu), or a link to it is connected (knet). */
  readonly reachable: boolean;
  readonly link: Omit<Link, 'reachable'>;
  /** All links to the node. The node itself has at most one. */
  readonly links: readonly NodeLink[];
}

/**
 * How to shut down: `request` only if no program objects, `regardless` after all programs have answered, `immediate`
 * without asking them.
 */
export type ShutdownKind = keyof typeof Shutdown;

/** A daemon is about to shut down. Each program that gets this question has to answer it. */
export interface ShutdownQuestion {
  readonly how: ShutdownKind;
  /**
   * Answers the question.
   * @param mind true to object, in which case the daemon refuses a shutdown of kind `request`
   */
  answer(mind: boolean): Promise<void>;
}

/**
 * A client for matters of the daemons themselves: addresses, links, reload and shutdown. Every method
 * throws the errors of `Connection.call`.
 */
export class CfgClient implements AsyncDisposable {
  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /** @throws CoterieError COTERIE_E_CLIENT_*, as `connect` of the SDK */
  static async connect(options: CfgClientOptions = {}): Promise<CfgClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new CfgClient(connections, await Channel.open(connections, CFG, signal));
  }

  async localNode(): Promise<NodeId> {
    const { node } = await this.channel.ask(CfgRequest.localNode, empty, undefined, lib.LocalNode);
    return node;
  }

  /** The state of a node of the nodelist, by default the local one; undefined if the nodelist does not have it. */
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
   * Makes a node stop at once. Throws NOT_EXIST if it is not in the ring.
   * @param reason at most 255 bytes, for the log of that node
   */
  async kill(node: NodeId, reason: string): Promise<void> {
    await this.channel.call(CfgRequest.kill, lib.KillRequest, { node, reason }, empty);
  }

  /**
   * Shuts the local daemon down. Throws ServiceError with BUSY if a program objects, or has not answered in time
   * (`cfg.shutdown_timeout`), and with EXIST if programs are already being asked.
   */
  async shutdown(how: ShutdownKind = 'request'): Promise<void> {
    checkArgument('how', how, kinds);
    await this.channel.call(CfgRequest.tryShutdown, lib.TryShutdown, { how: Shutdown[how] }, empty);
  }

  /**
   * Reloads corosync.conf on all nodes, unless one of them finds an error in its file. Throws ServiceError with
   * TRY_AGAIN if another reload is in progress, and with TIMEOUT if a node has not answered within 10 s plus `token`
   * and `consensus`. After a change of the ring, the nodes check their files again.
   */
  async reload(): Promise<ReloadResult> {
    const { ReloadAnswer, ReloadRequest } = await import('./reload-wire.js');
    await using reload = await this.connections.connect({ service: RELOAD, requests: ReloadRequest });
    const { result } = await reload.call(ReloadRequest.reload, empty, undefined, ReloadAnswer);
    return result;
  }

  /**
   * Gives all nodes a new key file, and resolves when they refuse the old key. Only for root and the user of the
   * daemon. Throws ServiceError with TRY_AGAIN if another rotation is in progress.
   * @throws CoterieError COTERIE_E_KEY_ROTATION
   */
  async rotateKey(): Promise<void> {
    const { ReloadRequest, RotationAnswer } = await import('./reload-wire.js');
    await using reload = await this.connections.connect({ service: RELOAD, requests: ReloadRequest });
    const failures = await reload.call(ReloadRequest.rotateKey, empty, undefined, RotationAnswer);
    if (failures.length > 0) throw new CoterieError('COTERIE_E_KEY_ROTATION', failures.join('\n'));
  }

  /** Makes the local daemon open its log files again by name. */
  async reopenLogs(): Promise<void> {
    await this.channel.call(CfgRequest.reopenLogs, empty, undefined, empty);
  }

  /**
   * Yields the shutdowns about which the local daemon asks, until the loop ends or this client is closed. If a program
   * does not answer in time, the shutdown is refused.
   */
  shutdowns(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<ShutdownQuestion, void> {
    const own = new Connections(this.connections);
    return own.loop(this.questions(own, checkOptions(options)));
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
