import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ip, killAll, launch, Namespaces, until } from '@coterie/test-support';
import { run } from '../run.js';

/** Hosts whose packets pass clients/delay-relay.c, or just a bridge if there is no delay. */
export class DelayedNetwork {
  readonly hosts: Namespaces;
  private readonly relays: ChildProcess[] = [];

  constructor(
    readonly nodes: readonly number[],
    private readonly roundTripMs: number,
  ) {
    this.hosts = new Namespaces(nodes);
  }

  address(node: number): string {
    return this.roundTripMs === 0 ? this.hosts.address(node) : `10.99.0.${node}`;
  }

  /** The network device on which a host receives the packets of the others. */
  get device(): string {
    return this.roundTripMs === 0 ? 'eth0' : 'delay0';
  }

  /** @param folder for the compiled relay */
  async build(folder: string): Promise<void> {
    const { hosts, nodes, roundTripMs } = this;
    await hosts.build();
    if (roundTripMs === 0) return;
    const relay = join(folder, 'delay-relay');
    run('gcc', '-O2', '-o', relay, join(import.meta.dirname, '../../clients/delay-relay.c'));
    const paths = nodes.map((node) => `/run/netns/${hosts.namespace(node)}`);
    this.relays.push(launch([relay, `${500 * roundTripMs}`, ...paths]));
    for (const node of nodes) {
      const host = hosts.namespace(node);
      await until(async () => (await ip('-n', host, 'link')).includes('delay0'), 'the tun device');
      await ip('-n', host, 'addr', 'add', `${this.address(node)}/24`, 'dev', 'delay0');
      await ip('-n', host, 'link', 'set', 'delay0', 'up');
    }
  }

  /** Of all processes on the hosts, so helper processes count too. */
  async cpuMs(): Promise<number> {
    const lists = await Promise.all(
      this.nodes.map((node) => ip('netns', 'pids', this.hosts.namespace(node))),
    );
    const ticks = lists
      .flatMap((list) => list.match(/\d+/g) ?? [])
      .flatMap((pid) => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ').slice(11, 15));
    return ticks.reduce((sum, each) => sum + 10 * Number(each), 0);
  }

  async dispose(): Promise<void> {
    await killAll(this.relays);
    await this.hosts.dispose();
  }
}
