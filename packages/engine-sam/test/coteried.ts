import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { freeUdpPort, until } from '@coterie/test-support';

/** Another built checkout shows that a test fails without a fix. */
export const ROOT = process.env['SCENARIO_PROJECT'] ?? resolve(import.meta.dirname, '../../..');
const PROGRAM = join(ROOT, 'packages/core/bin/coteried.js');

/** A cluster of one node on this machine, with the plugins of this repository. */
export class Coteried implements AsyncDisposable {
  readonly runDir: string;
  output = '';
  private child: ChildProcess | undefined;
  private gone: Promise<unknown> = Promise.resolve();

  private constructor(
    private readonly folder: string,
    private readonly port: number,
    private readonly env: NodeJS.ProcessEnv,
  ) {
    this.runDir = join(folder, 'run');
    mkdirSync(this.runDir);
  }

  /** @param sections further sections of corosync.conf */
  static async start(sections = '', env = process.env): Promise<Coteried> {
    const daemon = new Coteried(mkdtempSync(join(tmpdir(), 'coterie-sam-')), await freeUdpPort(), env);
    daemon.configure(sections);
    await daemon.start();
    return daemon;
  }

  configure(sections: string): void {
    const totem = 'version: 2\ntransport: udpu\ncluster_name: sam\ncrypto_cipher: none\ntoken: 500\n';
    const node = `node {\nring0_addr: 127.0.0.1\nring0_port: ${this.port}\nnodeid: 1\n}\n`;
    const text = `totem {\n${totem}}\nnodelist {\n${node}}\nlogging {\nto_syslog: no\n}\n${sections}`;
    writeFileSync(join(this.folder, 'corosync.conf'), text);
  }

  get pid(): number {
    return this.child!.pid!;
  }

  /** Resolves when the daemon accepts clients. */
  async start(): Promise<void> {
    const places = ['--run-dir', this.runDir, '--state-dir', join(this.folder, 'state'), '--project', ROOT];
    const args = [PROGRAM, '-f', '-c', join(this.folder, 'corosync.conf'), ...places];
    const child = spawn(process.execPath, args, { env: this.env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.child = child;
    this.gone = once(child, 'exit');
    this.output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
    await until(
      () => this.output.includes('ready for clients'),
      () => `the daemon\n${this.output}`,
    );
  }

  /** Resolves when the disk has this process: after a crash, the next daemon finds it again. */
  async hasRecorded(pid: number): Promise<void> {
    const file = join(this.folder, 'state/sam.json');
    const recorded = () => existsSync(file) && readFileSync(file, 'utf8').includes(`"pid":${pid},`);
    await until(recorded, `the record of process ${pid}`);
  }

  resume(): void {
    this.child?.kill('SIGCONT');
  }

  reload(): void {
    this.child?.kill('SIGHUP');
  }

  /** Stops the daemon in order, or kills it as a power failure would. */
  async end(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    this.child?.kill(signal);
    await this.gone;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end();
    rmSync(this.folder, { recursive: true });
  }
}
