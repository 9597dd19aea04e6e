import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Machine } from '@coterie/test-support/cluster/machine';
import type { Operation } from './history.js';
import type { Booking, Order, Plan, Report } from './program.js';

const PROGRAM = fileURLToPath(new URL('./program.js', import.meta.url));

/** One process of a member, with the history of its calls. */
export class Replica {
  readonly calls = new Map<number, Operation>();
  readonly booked: Booking[] = [];
  readonly answers: unknown[] = [];
  joined = false;
  ring: readonly number[] = [];
  lostLock = false;
  /** How it ended, if nobody told it to. */
  crash: string | undefined;
  private readonly child: ChildProcess;
  private readonly closed: Promise<unknown>;
  private stopping = false;

  /** @param variables more of its environment, each as `NAME=value` */
  constructor(
    readonly plan: Plan,
    readonly host: number,
    machine: Machine,
    readonly logFile: string,
    variables: readonly string[],
  ) {
    const [file, ...args] = machine.command(
      'env',
      ...variables,
      process.execPath,
      PROGRAM,
      JSON.stringify(plan),
    );
    const log = openSync(logFile, 'a');
    this.child = spawn(file, args, { stdio: ['pipe', 'pipe', log] });
    closeSync(log);
    this.child.stdin!.on('error', () => undefined);
    createInterface({ input: this.child.stdout! }).on('line', (line) =>
      this.heard(JSON.parse(line) as Report),
    );
    this.closed = once(this.child, 'close').then(([code, signal]) => {
      if (!this.stopping) this.crash = `${plan.name} ended by itself: ${signal ?? code}`;
    });
  }

  order(order: Order): void {
    this.child.stdin!.write(`${JSON.stringify(order)}\n`);
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.child.kill(signal);
  }

  async stop(): Promise<void> {
    this.stopping = true;
    this.child.kill('SIGTERM');
    await this.closed;
  }

  private heard(report: Report): void {
    if (report.kind === 'call') this.calls.set(report.id, report.operation);
    else if (report.kind === 'booked') this.booked.push(report.booking);
    else if (report.kind === 'answer') this.answers.push(report.answer);
    else if (report.kind === 'ring') this.ring = report.members;
    else if (report.kind === 'joined') this.joined = true;
    else this.lostLock = true;
  }
}
