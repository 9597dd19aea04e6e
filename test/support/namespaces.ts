import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { promisify } from 'node:util';
import { kill } from './companions.js';
import { isAlive } from './is-alive.js';
import { cleaner, endingWithParent } from './launch.js';
import { until } from './until.js';

/** Where `ip netns` keeps the names. */
const NAMES = '/run/netns';

/** Number of networks that this process has created. */
let networks = 0;

/** The network between the hosts. */
export interface Wiring {
  /** Number of networks to which each host is connected. The default is 1. */
  readonly links?: number;
  /** The default is IPv4. */
  readonly ipv6?: boolean;
}

/**
 * Hosts for the nodes of a cluster. Each is a network namespace, whose `ethL` is connected to the bridge `brL` of link L. The
 * bridges have their own namespace, so that the machine's network stays as it is. The address of node N on link L is 10.98.L.N
 * or fd98:L::N. Namespaces have names like cot<pid>n<network>h<node>, by which those of an interrupted run are found.
 */
export class Namespaces {
  private readonly prefix = `cot${process.pid}n${networks++}h`;
  /** The namespace of the bridges. */
  readonly switches: string = `${this.prefix}b`;
  readonly links: readonly number[];

  constructor(
    protected readonly nodes: readonly number[],
    protected readonly wiring: Wiring = {},
  ) {
    this.links = Array.from({ length: wiring.links ?? 1 }, (_, link) => link);
  }

  async build(): Promise<void> {
    cleaner();
    await removeNamespacesOf((pid) => !isAlive(pid));
    await ip('netns', 'add', this.switches);
    for (const link of this.links)
      await ip(
        '-n',
        this.switches,
        'link',
        'add',
        `br${link}`,
        'up',
        'type',
        'bridge',
        'mcast_snooping',
        '0',
      );
    for (const node of this.nodes) {
      const host = this.namespace(node);
      await ip('netns', 'add', host);
      for (const link of this.links)
        await this.connect(node, link, `${this.address(node, link)}/${this.wiring.ipv6 ? 64 : 24}`);
      await ip('-n', host, 'link', 'set', 'lo', 'up');
      // There is no default route, so that requests to resolve a name fail at once.
      await ip('-n', host, 'route', 'add', '224.0.0.0/4', 'dev', 'eth0');
    }
  }

  address(node: number, link = 0): string {
    return this.wiring.ipv6 ? `fd98:${link}::${node}` : `10.98.${link}.${node}`;
  }

  namespace(node: number): string {
    return `${this.prefix}${node}`;
  }

  /** The interface of a link's bridge to which a host is connected. */
  port(node: number, link: number): string {
    return `port${node}l${link}`;
  }

  /** Returns the command that runs `command` on the host of a node. */
  on(node: number, ...command: string[]): [string, ...string[]] {
    return endingWithParent('ip', 'netns', 'exec', this.namespace(node), ...command);
  }

  /** Returns the command that runs `command` with the network and the mounts of a process. */
  beside(pid: number, ...command: string[]): [string, ...string[]] {
    return endingWithParent('nsenter', '-m', '-n', '-t', `${pid}`, '--', ...command);
  }

  /** Kills all processes on a host at the same time, as a power failure would. */
  async powerOff(node: number): Promise<void> {
    await endAll(this.namespace(node));
  }

  async dispose(): Promise<void> {
    await Promise.all(
      names()
        .filter((name) => name.startsWith(this.prefix))
        .map(remove),
    );
  }

  protected async connect(node: number, link: number, address: string): Promise<void> {
    const [host, device, port] = [this.namespace(node), `eth${link}`, this.port(node, link)];
    await ip('-n', this.switches, 'link', 'add', port, 'type', 'veth', 'peer', 'name', device, 'netns', host);
    await ip('-n', this.switches, 'link', 'set', port, 'master', `br${link}`, 'up');
    // No other host has the address, so the kernel need not look for duplicates, which takes two seconds.
    const sure = address.includes(':') ? ['nodad'] : [];
    await ip('-n', host, 'addr', 'add', address, 'dev', device, ...sure);
    await ip('-n', host, 'link', 'set', device, 'up');
  }
}

/** Runs the command `ip` and returns its output. */
export async function ip(...args: string[]): Promise<string> {
  return (await promisify(execFile)('ip', args)).stdout;
}

/** Removes the namespaces of runs that have ended. */
export async function removeNamespacesOf(hasEnded: (pid: number) => boolean): Promise<void> {
  for (const name of names()) {
    // Another run may remove the same namespace now.
    if (hasEnded(parseInt(name.slice('cot'.length)))) await remove(name).catch(() => undefined);
  }
}

function names(): string[] {
  return existsSync(NAMES) ? readdirSync(NAMES).filter((name) => /^cot\d+n\d+h/.test(name)) : [];
}

async function remove(name: string): Promise<void> {
  await endAll(name);
  await ip('netns', 'del', name);
}

/** Kills all processes in a namespace, also those that start meanwhile. */
async function endAll(name: string): Promise<void> {
  await until(async () => {
    const pids = (await ip('netns', 'pids', name)).split('\n').filter((row) => row !== '');
    for (const pid of pids) kill(Number(pid), 'SIGKILL');
    return pids.length === 0;
  }, `the end of all processes in ${name}`);
}
