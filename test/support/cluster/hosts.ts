import { execFile } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { promisify } from 'node:util';
import { ip, Namespaces, type Wiring } from '../index.js';
import { Cable } from './cable.js';
import type { Endpoint, Network } from './network.js';

const execute = promisify(execFile);

export type { Wiring };

/** Hosts for the nodes of a cluster, and the faults of their network. */
export class Hosts extends Namespaces implements Network {
  /** The cables of each link, by node. */
  private readonly cables: readonly ReadonlyMap<number, Cable>[];

  private constructor(nodes: readonly number[], wiring: Wiring) {
    super(nodes, wiring);
    this.cables = this.links.map((link) => {
      const cable = (node: number) =>
        new Cable(
          this.namespace(node),
          `eth${link}`,
          this.switches,
          `br${link}`,
          this.port(node, link),
          (address) => this.connect(node, link, address),
        );
      return new Map(nodes.map((node) => [node, cable(node)]));
    });
  }

  static async create(nodes: readonly number[], wiring: Wiring = {}): Promise<Hosts> {
    const hosts = new Hosts(nodes, wiring);
    try {
      await hosts.build();
    } catch (error) {
      await hosts.dispose();
      throw error;
    }
    return hosts;
  }

  /** Returns the cable between a host and a link. */
  cable(node: number, link: number): Cable {
    return this.cables[link]!.get(node)!;
  }

  seenBy(): readonly Endpoint[] {
    const others = this.links.slice(1);
    return this.nodes.map((node) => ({
      address: this.address(node),
      others: others.map((link) => this.address(node, link)),
    }));
  }

  arrived(pid: number): boolean {
    return readlinkSync(`/proc/${pid}/ns/mnt`) !== readlinkSync('/proc/self/ns/mnt');
  }

  async partition(...sides: (readonly number[])[]): Promise<void> {
    await this.heal();
    for (const side of sides) {
      const others = this.nodes.filter((node) => !side.includes(node));
      for (const node of side) await this.refuse(node, others);
    }
  }

  /** Interrupts the connection between two nodes. All others still reach both. */
  async cut(one: number, other: number): Promise<void> {
    await this.refuse(one, [other]);
    await this.refuse(other, [one]);
  }

  /** Drops the packets from `other` to `node` on this link. Those in the other direction still arrive. */
  async deafen(node: number, other: number, link: number): Promise<void> {
    const from = ['-i', `eth${link}`, '-s', this.address(other, link)];
    await this.iptables(node, '-A', 'INPUT', ...from, '-j', 'DROP');
  }

  async lose(node: number, share: number): Promise<void> {
    const match = ['-m', 'statistic', '--mode', 'random', '--probability', `${share}`];
    await this.iptables(node, '-A', 'INPUT', '-i', 'eth+', ...match, '-j', 'DROP');
  }

  /** The node gets no packets of more than so many bytes. */
  async loseLarge(node: number, bytes: number): Promise<void> {
    const match = ['-m', 'length', '!', '--length', `0:${bytes}`];
    await this.iptables(node, '-A', 'INPUT', '-i', 'eth+', ...match, '-j', 'DROP');
  }

  async heal(): Promise<void> {
    const cables = this.cables.flatMap((link) => [...link.values()]);
    await Promise.all([
      ...this.nodes.map((node) => this.iptables(node, '-F')),
      ...cables.map((cable) => cable.mend()),
    ]);
  }

  protected override async connect(node: number, link: number, address: string): Promise<void> {
    await super.connect(node, link, address);
    // Batches of datagrams must leave the host as single packets, so that a recording shows each of them.
    await ip('-n', this.namespace(node), 'link', 'set', `eth${link}`, 'gso_max_segs', '1');
  }

  private async refuse(node: number, others: readonly number[]): Promise<void> {
    for (const other of others) {
      for (const link of this.links) await this.deafen(node, other, link);
    }
  }

  private async iptables(node: number, ...args: string[]): Promise<void> {
    const program = this.wiring.ipv6 ? 'ip6tables' : 'iptables';
    await execute('ip', ['netns', 'exec', this.namespace(node), program, '-w', ...args]);
  }
}
