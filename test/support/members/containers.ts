import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Machine } from '../cluster/machine.js';
import { Hosts } from '../cluster/hosts.js';
import { type Need, program, root } from '../index.js';
import { MemberProject, type MemberProgram } from './member-program.js';

export const CONTAINER_NEEDS: readonly Need[] = [
  root,
  ...['ip', 'iptables', 'unshare', 'setpriv'].map(program),
];

const NAME_SERVER = 53;

/** Hosts with names and addresses of their own, and a name server on a further one, as a container platform has them. */
export class Containers {
  readonly app = new MemberProject();
  private readonly zone = join(this.app.folder, 'zone.json');
  private booted = 0;

  private constructor(readonly hosts: Hosts) {}

  /**
   * @param count the hosts are 1 to this number
   * @param links the interfaces of each host. Names have the address of the last one
   */
  static async create(count: number, links = 1): Promise<Containers> {
    const ids = Array.from({ length: count }, (_, i) => i + 1);
    const site = new Containers(await Hosts.create([...ids, NAME_SERVER], { links }));
    site.publish({});
    const server = fileURLToPath(new URL('./name-server.js', import.meta.url));
    const command = [process.execPath, server, site.hosts.address(NAME_SERVER), site.zone];
    await site.app.run(...site.hosts.on(NAME_SERVER, ...command)).says(/listens/);
    return site;
  }

  /** @param names the hosts behind each name */
  publish(names: Readonly<Record<string, readonly number[]>>): void {
    const addressOf = (id: number): string => this.hosts.address(id, this.hosts.links.at(-1));
    const zone = Object.entries(names).map(([name, ids]) => [name, ids.map(addressOf)]);
    writeFileSync(`${this.zone}.new`, JSON.stringify(Object.fromEntries(zone)));
    renameSync(`${this.zone}.new`, this.zone);
  }

  async start(host: number, name: string, code: string, app = this.app): Promise<MemberProgram> {
    const scratch = join(this.app.folder, `scratch-${this.booted++}`);
    mkdirSync(scratch);
    const machine = await Machine.boot(this.hosts, host, name, scratch);
    machine.write('/etc/resolv.conf', `nameserver ${this.hosts.address(NAME_SERVER)}\n`);
    machine.write('/etc/hosts', '127.0.0.1 localhost\n');
    return app.start(code, (...command) => machine.command(...command));
  }

  async remove(): Promise<void> {
    await this.hosts.dispose();
    await this.app.remove();
  }
}
