import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { ROOT_URL } from '../index.js';
import type { Hosts } from './hosts.js';
import { inThread } from './in-thread.js';

/** A part of what packages/totem/test/decode-capture.ts returns. */
interface CaptureReport {
  readonly datagrams: number;
  readonly problems: readonly string[];
}

/** Records all packets that a host sends and receives over UDP. The faults of the network act behind the recorder. */
export class Capture {
  private constructor(
    private readonly file: string,
    private readonly child: ChildProcess,
  ) {}

  static async start(hosts: Hosts, node: number, file: string): Promise<Capture> {
    const tcpdump = ['tcpdump', '-i', 'eth0', '-B', '16384', '-U', '-Z', 'root', '-w', file, 'ip proto 17'];
    const [program, ...args] = hosts.on(node, ...tcpdump);
    const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    // tcpdump writes a line when it has begun to listen.
    await once(child.stderr!, 'data');
    child.stderr!.resume();
    return new Capture(file, child);
  }

  /** Ends the recording and decodes it. Recordings of corosync alone test the decoder. */
  async decode(): Promise<CaptureReport> {
    this.child.kill('SIGTERM');
    await once(this.child, 'close');
    // The decoder belongs to the tests of the package totem, which exports nothing. So this file imports its built test code.
    const decoder = new URL('packages/totem/dist-test/decode-capture.js', ROOT_URL).href;
    return inThread<(file: string) => CaptureReport>(decoder, 'decodeCapture', this.file);
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }
}
