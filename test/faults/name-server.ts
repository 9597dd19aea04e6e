import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { hostName, hostsFile } from '@coterie/test-support/cluster/machine-files';
import type { Site } from './site.js';

export interface Zone {
  readonly names: Readonly<Record<string, readonly string[]>>;
  /** Milliseconds until each answer for one of the names. */
  readonly delay?: number;
  readonly silent?: boolean;
}

/** The name server of all machines of a site. It runs on the host of node 1, and ends with it. */
export class NameServer {
  /** The names of all queries so far. */
  readonly queries: string[] = [];

  private constructor(
    private readonly file: string,
    private zone: Zone,
  ) {
    this.change({});
  }

  /** Starts a server that knows the names of all nodes. /etc/hosts keeps only those of the nodes `inHosts`. */
  static async start(site: Site, inHosts: readonly number[], zone: Partial<Zone> = {}): Promise<NameServer> {
    const names = Object.fromEntries(site.ids.map((id) => [hostName(id), [site.hosts.address(id)]]));
    const server = new NameServer(join(site.folder, 'zone.json'), { names, ...zone });
    const main = join(import.meta.dirname, 'name-server-main.js');
    const [program, ...args] = site.node(1).machine.command(process.execPath, main, server.file);
    const lines = createInterface(spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] }).stdout);
    await once(lines, 'line');
    lines.on('line', (name) => server.queries.push(name));
    for (const { machine } of site.nodes) {
      machine.write('/etc/nsswitch.conf', 'passwd: files\ngroup: files\nhosts: files dns\n');
      machine.write('/etc/resolv.conf', `nameserver ${site.hosts.address(1)}\n`);
      machine.write('/etc/hosts', hostsFile(site.hosts, inHosts));
    }
    return server;
  }

  change(zone: Partial<Zone>): void {
    this.zone = { ...this.zone, ...zone };
    writeFileSync(`${this.file}.new`, JSON.stringify(this.zone));
    renameSync(`${this.file}.new`, this.file);
  }

  /** Gives a name these addresses. Without any, the name does not exist. */
  set(name: string, ...addresses: string[]): void {
    const others = Object.entries(this.zone.names).filter(([other]) => other !== name);
    this.change({
      names: Object.fromEntries(addresses.length > 0 ? [...others, [name, addresses]] : others),
    });
  }
}
