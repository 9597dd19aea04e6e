import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { Namespaces } from '@coterie/test-support';
import type { Measured } from './ring.js';

/** A ring of processes in C that only pass a token on and send: what Coterie and corosync cannot do better than. */
export class BareRing {
  readonly kind = 'bare';
  readonly network = 'udpu';
  private readonly hosts: Namespaces;

  /** @param program the compiled token-ring.c */
  constructor(
    readonly nodes: number,
    private readonly program: string,
  ) {
    this.hosts = new Namespaces(Array.from({ length: nodes }, (_, i) => i + 1));
  }

  ready(): Promise<void> {
    return this.hosts.build();
  }

  /** @param size the bytes of a message */
  async throughput(size: number, seconds: string): Promise<Omit<Measured, 'microseconds'>> {
    const others = Array.from({ length: this.nodes - 1 }, (_, i) => i + 2);
    const run = (node: number) =>
      this.hosts.on(node, this.program, `${node}`, `${this.nodes}`, `${size}`, seconds);
    const processes = others.map((node) => {
      const [command, ...args] = run(node);
      return spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    });
    try {
      await Promise.all(processes.map(({ stdout }) => once(stdout, 'data')));
      const [command, ...args] = run(1);
      const output = execFileSync(command, args, { encoding: 'utf8', timeout: 90_000 });
      return JSON.parse(output) as Omit<Measured, 'microseconds'>;
    } finally {
      for (const process of processes) process.kill();
    }
  }

  close(): Promise<void> {
    return this.hosts.dispose();
  }
}
