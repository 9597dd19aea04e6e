import { execFileSync } from 'node:child_process';

/** The number of rings that this process has made. */
let rings = 0;

/** Network namespaces on one bridge, one for each node of a ring. Node N has the address 10.97.0.N. */
export class Hosts {
  private readonly name = `bench${process.pid}r${rings++}`;

  constructor(private readonly nodes: number) {
    run('ip', 'netns', 'add', `${this.name}b`);
    run('ip', '-n', `${this.name}b`, 'link', 'add', 'br0', 'type', 'bridge');
    run('ip', '-n', `${this.name}b`, 'link', 'set', 'br0', 'up');
    for (let node = 1; node <= nodes; node++) this.add(node);
  }

  /** The command line that runs a command on the host of a node. */
  on(node: number, ...command: readonly string[]): [string, ...string[]] {
    return ['ip', 'netns', 'exec', this.hostOf(node), ...command];
  }

  /** Limits both directions of a node's cable to 10 Mbit/s, with a queue of so many milliseconds. */
  throttle(node: number, queue: number): void {
    const tbf = ['root', 'tbf', 'rate', '10mbit', 'burst', '16kb', 'latency', `${queue}ms`];
    run('tc', '-n', `${this.name}b`, 'qdisc', 'add', 'dev', `p${node}`, ...tbf);
    run('tc', '-n', this.hostOf(node), 'qdisc', 'add', 'dev', 'eth0', ...tbf);
  }

  remove(): void {
    for (let node = 1; node <= this.nodes; node++) run('ip', 'netns', 'del', this.hostOf(node));
    run('ip', 'netns', 'del', `${this.name}b`);
  }

  private add(node: number): void {
    const host = this.hostOf(node);
    run('ip', 'netns', 'add', host);
    const bridge = ['-n', `${this.name}b`, 'link'];
    run('ip', ...bridge, 'add', `p${node}`, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', host);
    run('ip', ...bridge, 'set', `p${node}`, 'master', 'br0', 'up');
    run('ip', '-n', host, 'addr', 'add', `10.97.0.${node}/24`, 'dev', 'eth0');
    run('ip', '-n', host, 'link', 'set', 'eth0', 'up');
    run('ip', '-n', host, 'link', 'set', 'lo', 'up');
  }

  private hostOf(node: number): string {
    return `${this.name}h${node}`;
  }
}

export function run(command: string, ...args: string[]): string {
  return execFileSync(command, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
}
