import {
  Cluster,
  ConfigurationFile,
  CsError,
  Database,
  Delivery,
  KeyChange,
  Links,
  Logger,
  Nodelist,
  Outbox,
  Request,
  ServiceEngine,
  Timers,
  empty,
  inject,
  value,
  raw,
  type Client,
  type Engine,
  type Infer,
  type NodeId,
} from '@coterie/sdk';
import { logNotice } from '@coterie/sdk/host';
import * as lib from './client-wire.js';
import { CfgRequest, CfgResponse, STATUS_VERSION, Shutdown } from './client-wire.js';
import { refusalOf, Reload, type ClusterReload } from './cluster-reload.js';
import { KeyRollover, type RolloverRing } from './key-rollover.js';
import { SeveralLinks, SingleLink, type LinkReport } from './link-report.js';
import { addressesTail, linksTail, ringStatusTail } from './link-wire.js';
import { hasCipher } from './protection.js';
import { ShutdownPoll } from './shutdown-poll.js';

/** Messages between members (corosync: exec/cfg.c). */
const Message = { reenable: 0, kill: 1, shutdown: 2, reload: 3, crypto: 4 } as const;
const RELOAD_ERROR = 'config.reload_error_message';
/** The default of `cfg.shutdown_timeout` in milliseconds. */
const SHUTDOWN_TIMEOUT = 5000;
/** A reload is retried for 30 s while another reload or a key rotation runs, because corosync-cfgtool never retries. */
const RELOAD_RETRIES = 300;
const RELOAD_RETRY_MS = 100;
/** The default of `totem.netmtu` in bytes. */
const NET_MTU = 1500;
/** The size in bytes of struct mcast. */
const MESSAGE_HEADER = 45;

/** Tells clients the addresses and states of the nodes, and removes nodes from the ring on request (cfg.c). */
@ServiceEngine({ name: 'cfg', service: 1 })
export class CfgEngine implements Engine {
  private readonly poll: ShutdownPoll;
  private readonly outbox: Outbox;
  private readonly report: LinkReport;
  /** The change of keys; undefined if the transport has no keys. */
  private readonly keys: KeyRollover | undefined;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Nodelist) nodelist: Nodelist,
    @inject(Database) private readonly database: Database,
    @inject(Logger) private readonly log: Logger,
    @inject(Timers) private readonly timers: Timers,
    @inject(Outbox) outbox: Outbox,
    @inject(Reload) private readonly clusterReload: ClusterReload,
    @inject(ConfigurationFile, { optional: true }) private readonly file: ConfigurationFile | undefined,
    @inject(Links, { optional: true }) links?: Links,
    @inject(KeyChange, { optional: true }) keyChange?: KeyChange,
  ) {
    const { nodeId } = cluster;
    this.outbox = outbox.duringSync;
    this.report =
      links !== undefined && nodelist.local.links !== undefined
        ? new SeveralLinks(nodelist, links)
        : new SingleLink(cluster, nodelist, links, () => this.mtu());
    this.keys = keyChange && new KeyRollover(keyChange, this.ring(), timers, log);
    const timeout = () => this.number('cfg.shutdown_timeout') ?? SHUTDOWN_TIMEOUT;
    this.poll = new ShutdownPoll(timers, timeout, () => this.shutDown());
    // The connection in this message is only for the sender, which knows what client has asked.
    clusterReload.announce = () =>
      this.outbox.send(Message.reload, lib.Reload, { node: nodeId, connection: 0n });
    if (this.keys !== undefined) clusterReload.keys = this.keys;
  }

  onView(): void {
    this.keys?.ringChanged();
  }

  onDisconnect(client: Client): void {
    this.poll.gone(client);
  }

  @Delivery(Message.kill, lib.Kill)
  onKill({ node, reason }: Infer<typeof lib.Kill>, from: NodeId): void {
    this.log.warn(`node ${from} tells node ${node} to stop: ${reason}`);
    if (node === this.cluster.nodeId) this.cluster.shutdown(`told to by node ${from}: ${reason}`, 'killed');
  }

  /** A node that shuts down tells all members. It stops when its own message is delivered (cfg.c). */
  @Delivery(Message.shutdown, empty)
  onShutdown(_: undefined, from: NodeId): void {
    logNotice(this.log, `node ${from} was shut down by its administrator`);
    if (from === this.cluster.nodeId) this.cluster.shutdown('asked to by a program', 'asked');
  }

  @Delivery(Message.reload, lib.Reload)
  onReload({ node }: Infer<typeof lib.Reload>, from: NodeId): void {
    logNotice(this.log, `node ${from} has started a reload on all nodes`);
    this.keys?.reloading();
    void this.readAgain(from === this.cluster.nodeId && node === from);
  }

  @Delivery(Message.crypto, lib.Crypto)
  onCrypto({ phase }: Infer<typeof lib.Crypto>, from: NodeId): void {
    this.keys?.receive(phase, from);
  }

  /** Links are never disabled permanently, so there is nothing to do. */
  @Delivery(Message.reenable, raw)
  ignore(_message: Uint8Array, _from: NodeId): void {}

  @Request(CfgRequest.localNode, empty, { readOnly: true, essential: true })
  localNode(_: undefined, client: Client): void {
    client.respond(CfgResponse.localNode, CsError.OK, lib.LocalNode, { node: this.cluster.nodeId });
  }

  /** Node id 0 means this node. */
  @Request(CfgRequest.addresses, lib.NodeQuery, { readOnly: true, essential: true })
  addresses({ node }: Infer<typeof lib.NodeQuery>, client: Client): void {
    const found = addressesTail(this.report.addresses(node || this.cluster.nodeId));
    if (found === undefined) {
      // libcfg reads all fields even if there is an error.
      return client.respond(CfgResponse.addresses, CsError.NOT_EXIST, lib.Addresses, { family: 0, count: 0 });
    }
    client.respond(CfgResponse.addresses, CsError.OK, lib.Addresses, found, found.tail);
  }

  @Request(CfgRequest.ringStatus, empty, { readOnly: true, essential: true })
  ringStatus(_: undefined, client: Client): void {
    const rings = this.report.rings();
    const answer = { count: rings.length };
    client.respond(CfgResponse.ringStatus, CsError.OK, lib.RingStatus, answer, ringStatusTail(rings));
  }

  @Request(CfgRequest.nodeStatus, lib.NodeStatusQuery, { readOnly: true, essential: true })
  nodeStatus({ node, version }: Infer<typeof lib.NodeStatusQuery>, client: Client): void {
    if (version !== STATUS_VERSION) return client.respond(CfgResponse.nodeStatus, CsError.NOT_SUPPORTED);
    const found = this.report.to(node);
    if (found === undefined) return client.respond(CfgResponse.nodeStatus, CsError.FAILED_OPERATION);
    client.respond(CfgResponse.nodeStatus, CsError.OK, lib.NodeStatus, { version, node }, linksTail(found));
  }

  @Request(CfgRequest.kill, lib.KillRequest, { flowControl: true })
  kill({ node, reason }: Infer<typeof lib.KillRequest>, client: Client): void {
    if (!this.cluster.view.members.includes(node)) {
      return client.respond(CfgResponse.kill, CsError.NOT_EXIST);
    }
    const [text = ''] = reason.split('\0', 1);
    const sent = this.cluster.multicast(Message.kill, lib.Kill, { node, reason: text });
    client.respond(CfgResponse.kill, sent ? CsError.OK : CsError.TRY_AGAIN);
  }

  @Request(CfgRequest.tryShutdown, lib.TryShutdown, { flowControl: true, essential: true })
  tryShutdown({ how }: Infer<typeof lib.TryShutdown>, client: Client): void {
    if (how === Shutdown.immediate) {
      client.respond(CfgResponse.tryShutdown, CsError.OK);
      this.shutDown();
    } else this.poll.begin(client, how);
  }

  @Request(CfgRequest.replyToShutdown, lib.ShutdownReply, { essential: true })
  replyToShutdown({ reply }: Infer<typeof lib.ShutdownReply>, client: Client): void {
    client.respond(CfgResponse.replyToShutdown, this.poll.reply(client, reply === lib.Reply.yes));
  }

  /** Programs that track are asked before a shutdown. */
  @Request(CfgRequest.track, lib.Track)
  track(_: unknown, client: Client): void {
    this.poll.track(client);
    client.respond(CfgResponse.track, CsError.OK);
  }

  @Request(CfgRequest.endTracking, empty)
  endTracking(_: undefined, client: Client): void {
    this.poll.forget(client);
    client.respond(CfgResponse.endTracking, CsError.OK);
  }

  @Request(CfgRequest.ringReenable, empty)
  ringReenable(_: undefined, client: Client): void {
    client.respond(CfgResponse.ringReenable, CsError.NOT_SUPPORTED);
  }

  @Request(CfgRequest.reload, empty, { flowControl: true })
  reload(_: undefined, client: Client): void {
    this.reloadFor(client, RELOAD_RETRIES);
  }

  @Request(CfgRequest.reopenLogs, empty)
  reopenLogs(_: undefined, client: Client): void {
    this.file?.reopenLogs();
    client.respond(CfgResponse.reopenLogs, this.file === undefined ? CsError.NOT_SUPPORTED : CsError.OK);
  }

  private reloadFor(client: Client, retries: number): void {
    this.clusterReload.begin((error, nodes) => {
      if (error === CsError.TRY_AGAIN) {
        if (retries > 0)
          return this.timers.timer(() => this.reloadFor(client, retries - 1)).start(RELOAD_RETRY_MS);
        this.log.error(`the reload was cancelled: ${refusalOf(error, nodes)}`);
      }
      // corosync-cfgtool 3.1.9 and later take their exit code from this key alone.
      if (error === CsError.OK) this.database.delete(RELOAD_ERROR);
      else this.database.set(RELOAD_ERROR, value.string(refusalOf(error, nodes)));
      client.respond(CfgResponse.reload, error);
    });
  }

  private shutDown(): void {
    this.outbox.send(Message.shutdown, empty, undefined);
  }

  private async readAgain(mine: boolean): Promise<void> {
    await this.clusterReload.apply(mine);
    this.keys?.reloaded();
  }

  private ring(): RolloverRing {
    const { cluster, clusterReload } = this;
    return {
      nodeId: cluster.nodeId,
      members: () => cluster.view.members,
      waitingMembers: () => clusterReload.participants,
      encrypts: () => hasCipher(this.database),
      report: (phase) => this.outbox.send(Message.crypto, lib.Crypto, { phase }),
      readAgain: () => {
        this.log.info('reloads the configuration, because the other members did so before this node joined');
        void this.readAgain(false);
      },
    };
  }

  /**
   * The room in a packet behind the headers of two messages of totem (totemsrp_net_mtu_adjust), with IPv4 and IPv6
   * alike.
   */
  private mtu(): number {
    return (this.number('totem.netmtu') || NET_MTU) - 2 * MESSAGE_HEADER;
  }

  private number(key: string): number | undefined {
    const held = this.database.get(key)?.value;
    return typeof held === 'number' ? held : undefined;
  }
}
