import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { checkRecorded } from '@coterie/testkit';
import { keepFolder, ROOT, temporaryFolder, untilNone } from '../index.js';
import { check } from './checker.js';
import { corosyncConf } from './corosync-conf.js';
import type { Wiring } from './hosts.js';
import { inThread } from './in-thread.js';
import { encryption, newKey, writeKey } from './keys.js';
import type { Network } from './network.js';
import { ClusterNode, CoterieNode, RealNode } from './nodes.js';
import type { TrafficClient } from './traffic-client.js';
import { trafficProgram } from './traffic-program.js';

const CONF = 'corosync.conf';

export type Kind = 'corosync' | 'coteried';

export interface ClusterPlan {
  /** The name of the transport. With a corosync, it must be `knet`, `udp` or `udpu`. */
  readonly transport: string;
  /** More lines for the section `totem`. */
  readonly totem?: readonly string[];
  /** Whether to encrypt with aes256 and sha256. Each node has its own key file. */
  readonly encrypted?: boolean;
  /** The network between the nodes, if they have their own hosts. */
  readonly wiring?: Wiring;
  /** The token timeout in milliseconds. The default is that of corosync. */
  readonly token?: number;
  /** Factor by which all timeouts are longer, for an emulated machine. */
  readonly slowness?: number;
  /** The daemons of nodes 1, 2, 3 and so on. */
  readonly nodes: readonly Kind[];
  /** The library of the traffic clients with coteried. The default is the client of engine-cpg. */
  readonly library?: 'libcpg';
  /** The quorum provider. The default is corosync_votequorum. */
  readonly provider?: string;
  /** The address of a corosync-qnetd, which decides between two halves of the cluster. */
  readonly qnetd?: string;
  /**
   * Folders of the machine of which a node has its own copy, in addition to those that all daemons need. Each is the name of the copy
   * in the node's folder, with the path that the node and its programs see.
   */
  readonly own?: Readonly<Record<string, string>>;
  /** The project whose package.json names the plugins of a node's coteried. The default is this repository. */
  readonly project?: (node: number) => string;
  /** The URL of a module with a CpgClient for the traffic clients. The default is that of engine-cpg. */
  readonly cpg?: string;
  /** The command that runs Node.js for the coterieds. The default is the program of this process. */
  readonly node?: readonly string[];
  /** More sections for corosync.conf. */
  readonly sections?: string | ((node: number) => string);
  /** Further lines of the section `quorum`. */
  readonly quorum?: readonly string[];
}

/** A ring of daemons on a separate network, with a traffic client for each. */
export class Cluster {
  readonly nodes: ClusterNode[];
  /** The nodes that {@link replace} has replaced. */
  private readonly replaced: ClusterNode[] = [];
  /** Milliseconds without a token after which a node looks for a new ring. */
  readonly token: number;
  /** The last time when all nodes became one ring, in milliseconds of the monotonic clock. */
  wholeSince = 0;
  private readonly slowness: number;

  private constructor(
    readonly plan: ClusterPlan,
    readonly hosts: Network,
    /** The folder with all files of the cluster. */
    readonly folder: string,
  ) {
    this.slowness = plan.slowness ?? 1;
    this.token = plan.token ?? 3000 + 650 * Math.max(0, plan.nodes.length - 2);
    const key = newKey();
    this.nodes = plan.nodes.map((kind, i) => {
      const own = join(folder, `${i + 1}`);
      mkdirSync(own);
      if (plan.encrypted) writeKey(own, key);
      // The network may have more hosts than the ring has nodes.
      const endpoints = hosts.seenBy(i + 1).slice(0, plan.nodes.length);
      const totem = [...(plan.totem ?? []), ...(plan.encrypted ? encryption(own) : [])];
      const sections = typeof plan.sections === 'function' ? plan.sections(i + 1) : (plan.sections ?? '');
      writeFileSync(
        join(own, CONF),
        corosyncConf({ ...plan, totem, sections }, endpoints, join(own, 'state')),
      );
      return this.make(i + 1, kind);
    });
  }

  /** @param hosts a network with at least as many hosts as the plan has nodes */
  static create(plan: ClusterPlan, hosts: Network): Cluster {
    return new Cluster(plan, hosts, temporaryFolder('coterie-ring-of-daemons-'));
  }

  /** Milliseconds that a node may need after a crash until it is in a new synchronised ring. */
  get failover(): number {
    return 2.2 * this.token + 1000;
  }

  /** Replaces a daemon that has ended with one of the other kind, which gets its files. */
  replace(id: number, kind: Kind): void {
    this.replaced.push(this.node(id));
    this.nodes[id - 1] = this.make(id, kind);
  }

  node(id: number): ClusterNode {
    return this.nodes[id - 1]!;
  }

  /** All nodes with the replaced ones, in the order of their creation. */
  private get everybody(): readonly ClusterNode[] {
    return [...this.replaced, ...this.nodes];
  }

  get running(): readonly ClusterNode[] {
    return this.nodes.filter((node) => node.running);
  }

  async start(...ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.node(id).start()));
  }

  /**
   * Waits until these nodes are one ring and agree on everything: the ring, its members, quorum, the processes in the group of the
   * clients, and the groups of the daemons.
   *
   * @returns when the last node had synchronised on that ring, in milliseconds of the monotonic clock
   */
  async agree(ids: readonly number[], patience: number): Promise<number> {
    const nodes = ids.map((id) => this.node(id));
    const quorate = 2 * nodes.length > this.nodes.length;
    await untilNone(
      async () => {
        this.mustBeSound();
        return (
          disagreement(nodes, quorate) ??
          (await disagreementOfGroups(nodes, this.slowness)) ??
          disagreement(nodes, quorate)
        );
      },
      `agreement of ${ids.join()}`,
      patience,
    );
    const { ring } = nodes[0]!.client;
    const installed = nodes.map(
      ({ client }) =>
        client.lines.find(
          (line) => line.kind === 'quorum' && line.ring === ring && line.members.length === ids.length,
        )!.at,
    );
    const last = Math.max(...installed);
    if (ids.length === this.nodes.length) this.wholeSince = last;
    return last;
  }

  /** Makes all clients send until {@link quiet}, see {@link TrafficClient.send}. */
  load(size: number, interval: number): void {
    for (const { client } of this.running) if (client.joined) client.send(size, interval);
  }

  /** Makes each client send this number of messages, and waits until all clients have received all of them. */
  async exchange(size: number, count: number, patience = 60_000): Promise<void> {
    for (const { client } of this.running) client.send(size, 0, count);
    await this.drain(patience);
  }

  /** Ends the load, and waits until all clients have received all messages. */
  async quiet(): Promise<void> {
    for (const { client } of this.running) if (client.sending) client.stopSending();
    await this.exchange(300, 1, 60_000 * this.slowness);
  }

  /**
   * Ends the daemons of Coterie and checks the traces that they have written. corosync writes none.
   *
   * @throws Error with the violated properties of extended virtual synchrony
   */
  async mustHaveHeld(): Promise<void> {
    const ours = this.everybody.filter((node) => node instanceof CoterieNode);
    const running = ours.filter((node) => node.running);
    for (const node of running) node.resume();
    await Promise.all(running.map((node) => node.stop()));
    // If a node was corosync for some time, its trace is not complete.
    if (ours.length === 0 || this.replaced.length > 0) return;
    const { violations, events, nodes } = await inThread<typeof checkRecorded>(
      import.meta.resolve('@coterie/testkit'),
      'checkRecorded',
      ours.map(({ traceFile }) => traceFile),
    );
    const told = violations.map(({ property, message, window }) =>
      [`${property}: ${message}`, ...window].join('\n'),
    );
    if (told.length > 0)
      throw new Error(`the traces show what must not be\n${told.slice(0, 5).join('\n\n')}`);
    if (nodes.length !== ours.length || events === 0)
      throw new Error(`${events} events of nodes ${nodes.join(' ')}`);
  }

  /**
   * Checks everything that has happened since the start.
   *
   * @throws Error with the problems
   */
  mustBeRight(): void {
    this.mustBeSound();
    const logs = this.everybody.flatMap((node) =>
      node.clients.map((client) => ({
        self: client.self,
        lines: client.lines,
        alive: node.running && client === node.client,
        kind: node.kind,
      })),
    );
    const problems = check(logs);
    for (const { id, kind } of this.nodes) {
      const assert = /^.*\bassert(ion)?\b.*$/im.exec(this.node(id).log());
      if (assert !== null) problems.push(`node ${id} (${kind}): ${assert[0]}`);
    }
    if (problems.length > 0) throw new Error(problems.slice(0, 20).join('\n'));
  }

  /** Ends all processes. If `keep` is set, it keeps the logs of the daemons and clients, and returns their folder. */
  async dispose(keep: boolean): Promise<string | undefined> {
    for (const node of this.everybody) {
      for (const client of node.clients) client.kill();
      await node.kill();
    }
    await this.hosts.dispose();
    if (!keep) {
      rmSync(this.folder, { recursive: true, force: true });
      return undefined;
    }
    keepFolder(this.folder);
    for (const { id } of this.nodes) {
      const clients = this.everybody.filter((node) => node.id === id).flatMap((node) => node.clients);
      clients.forEach((client, i) => {
        const text = client.lines.map((line) => JSON.stringify(line)).join('\n');
        writeFileSync(join(this.folder, `${id}`, `client-${i}.log`), text);
      });
    }
    return this.folder;
  }

  private make(id: number, kind: Kind): ClusterNode {
    const { plan, hosts, slowness } = this;
    const folder = join(this.folder, `${id}`);
    const configuration = join(folder, CONF);
    const node = plan.node ?? [process.execPath];
    const installed = { node, project: plan.project?.(id) ?? ROOT, cpg: plan.cpg };
    const place = { id, hosts, folder, configuration, own: plan.own ?? {}, slowness, ...installed };
    return kind === 'corosync'
      ? new RealNode(place, trafficProgram())
      : new CoterieNode(place, plan.library && trafficProgram());
  }

  private mustBeSound(): void {
    const crashes = this.nodes.map((node) => node.crash).filter((crash) => crash !== undefined);
    if (crashes.length > 0) throw new Error(crashes.join('\n'));
  }

  private async drain(patience: number): Promise<void> {
    const clients = this.running.map((node) => node.client);
    await untilNone(
      () => {
        this.mustBeSound();
        const busy = clients.find((client) => client.sending);
        if (busy !== undefined) return `${busy.self} still sends`;
        for (const sender of clients) {
          const lacking = clients.find((client) => !hasLast(client, sender));
          if (lacking !== undefined) return `${lacking.self} lacks messages of ${sender.self}`;
        }
        return undefined;
      },
      'delivery of everything',
      patience,
    );
  }
}

/** Whether the client has received the last message of the sender. */
function hasLast(client: TrafficClient, sender: TrafficClient): boolean {
  const last = client.last.get(sender.self);
  return last !== undefined && (last.counter ^ (sender.sent - 1)) % 2 ** (8 * Math.min(last.size, 4)) === 0;
}

/** Says why these nodes are not yet one ring; undefined if they are. */
function disagreement(nodes: readonly ClusterNode[], quorate: boolean): string | undefined {
  const ids = nodes.map((node) => node.id).join();
  const members = nodes.map((node) => node.client.self);
  const { ring } = nodes[0]!.client;
  for (const { id, client } of nodes) {
    const { quorum, view } = client;
    if (client.over !== undefined) return `the client of node ${id} has ended: ${client.over}`;
    if (quorum?.members.join() !== ids) return `node ${id} has members ${quorum?.members.join()}`;
    if (quorum.quorate !== quorate) return `node ${id} is ${quorate ? 'in' : ''}quorate`;
    if (quorum.ring !== ring || client.ring !== ring) {
      return `node ${id} is in ring ${quorum.ring} for quorum, ${client.ring} for groups, node ${nodes[0]!.id} in ${ring}`;
    }
    const absent = members.filter((member) => !view?.members.includes(member));
    if (absent.length > 0 || view?.members.length !== members.length) {
      return `node ${id} has processes ${view?.members.join()} in its group instead of ${members.join()}`;
    }
  }
  return undefined;
}

/** Asks the daemons which processes are in their groups. */
async function disagreementOfGroups(
  nodes: readonly ClusterNode[],
  slowness: number,
): Promise<string | undefined> {
  const expected = nodes.map(({ client }) => `interop/${client.self}`).sort();
  for (const { client } of nodes) client.askGroups();
  try {
    await untilNone(
      () => {
        const silent = nodes.find(({ client }) => client.groups === undefined);
        return silent && `node ${silent.id} does not answer`;
      },
      'groups',
      2000 * slowness,
    );
  } catch (error) {
    return (error as Error).message;
  }
  // Other programs can have other groups.
  const known = nodes.map(({ id, client }) => ({
    id,
    processes: client.groups?.filter((each) => each.startsWith('interop/')).join(),
  }));
  const other = known.find(({ processes }) => processes !== expected.join());
  return other && `node ${other.id} knows the processes ${other.processes} instead of ${expected.join()}`;
}
