import { type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { killSilently, launch, ROOT } from '@coterie/test-support';
import type { Kind } from '@coterie/test-support/cluster/cluster';
import type { Machine } from '@coterie/test-support/cluster/machine';
import type { Outcome } from '@coterie/test-support/cluster/nodes';
import { TrafficClient } from '@coterie/test-support/cluster/traffic-client';
import { trafficProgram } from '@coterie/test-support/cluster/traffic-program';

/** Another built checkout shows that a scenario fails without a fix. */
const project = process.env['SCENARIO_PROJECT'] ?? ROOT;

export const CONF = '/etc/corosync/corosync.conf';

export interface StartOptions {
  /** More variables for the daemon's environment, such as LD_PRELOAD. */
  readonly env?: Readonly<Record<string, string>>;
  /** More arguments of the daemon. */
  readonly args?: readonly string[];
  /** The command line of another daemon than {@link Node.daemon}. */
  readonly daemon?: readonly string[];
}

/** A daemon with its default paths on a machine of its own, and a C program that uses it. */
export class Node {
  /** The programs of all starts of the daemon. */
  readonly clients: TrafficClient[] = [];
  /** How the daemon ended, if it ended by itself. Reset it where that is the expected outcome. */
  crash: string | undefined;
  private child: ChildProcess | undefined;

  constructor(
    readonly id: number,
    readonly kind: Kind,
    readonly machine: Machine,
    private readonly logFile: string,
  ) {
    writeFileSync(logFile, '');
  }

  get running(): boolean {
    return this.child !== undefined;
  }

  get pid(): number {
    return this.child!.pid!;
  }

  get client(): TrafficClient {
    return this.clients.at(-1)!;
  }

  /** The command line of the daemon, without options. */
  get daemon(): readonly string[] {
    if (this.kind === 'corosync') return ['corosync'];
    return [process.execPath, join(project, 'packages/core/bin/coteried.js'), '--project', project];
  }

  /** Starts the daemon, and a program that connects as soon as it can. */
  start({ env = {}, args = [], daemon = this.daemon }: StartOptions = {}): void {
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const command = this.machine.command('env', ...variables, ...daemon, '-f', ...args);
    const child = launch(command, { log: this.logFile });
    this.child = child;
    child.once('exit', (code, signal) => {
      if (this.child !== child) return;
      this.crash = `node ${this.id} ended by itself: ${signal ?? `exit code ${code}`}`;
      this.child = undefined;
    });
    this.startClient();
  }

  /** Replaces the program with a new one. */
  startClient(): void {
    this.clients.at(-1)?.kill();
    this.clients.push(new TrafficClient(this.id, this.machine.command(trafficProgram(), 'faults')));
  }

  /** Ends the daemon, which first leaves the ring. */
  stop(): Promise<void> {
    return this.end('SIGTERM');
  }

  /** Kills the daemon without a goodbye, as the death of its machine would. */
  die(): Promise<void> {
    if (this.running) killSilently(this.pid);
    return this.kill();
  }

  /** Kills the daemon. The companion of a coteried says goodbye for it. */
  kill(): Promise<void> {
    return this.end('SIGKILL');
  }

  /** Waits for an end that the scenario causes in another way, and returns the exit code. */
  async ended(): Promise<number | null> {
    const child = this.child!;
    this.child = undefined;
    await once(child, 'exit');
    return child.exitCode;
  }

  signal(signal: NodeJS.Signals): void {
    this.child!.kill(signal);
  }

  /** Runs the command `coterie` on this node. */
  coterie(...args: readonly string[]): Promise<Outcome> {
    return this.machine.run(process.execPath, join(project, 'packages/cli/bin/coterie.js'), ...args);
  }

  /** Returns the response of the daemon's metrics server, with its status line and headers. */
  get(path: string): Promise<string> {
    return this.machine.must('curl', '--silent', '--include', `http://127.0.0.1:9864/${path}`);
  }

  /** What all starts of the daemon have logged. */
  log(): string {
    return readFileSync(this.logFile, 'utf8');
  }

  private async end(signal: NodeJS.Signals): Promise<void> {
    const { child } = this;
    if (child === undefined) return;
    this.child = undefined;
    child.kill(signal);
    await once(child, 'exit');
  }
}
