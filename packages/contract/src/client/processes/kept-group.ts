import type { ChildProcess } from 'node:child_process';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { getSystemErrorName } from 'node:util';
import {
  CHANNEL_FD,
  type ProcessEnd,
  type ProcessGroup,
  type ProcessIdentity,
  type ProcessLease,
  type ProcessListener,
  type ProgramToStart,
} from '../../ports/processes.js';
import { birthOf, isAlive } from './identity.js';
import { leaseCommand, signalCommand, signalName, socketName } from './keeper.js';
import { LineChannel } from './line-channel.js';
import { OutputBacklog, bytesOf } from './output-backlog.js';
import type { OutputPacer } from './output-pacer.js';
import { PlainGroup } from './plain-group.js';

const CONTROL_FD = 4;

/** All processes of a program, through the connection to its keeper. */
export class KeptGroup implements ProcessGroup {
  pid = 0;
  birth = '';
  private readonly control: LineChannel;
  private program: ProgramToStart | undefined;
  private channel: LineChannel | undefined;
  /** What can still be reached after the loss of the keeper. */
  private orphan: PlainGroup | undefined;
  private readonly lines: string[] = [];
  private readonly backlog = new OutputBacklog((lines, dropped) => this.listener.output?.(lines, dropped));
  private hasEnded = false;
  private isEmpty = false;

  /** @param keeper its pid, birth and address; undefined after its loss */
  private constructor(
    public keeper: string | undefined,
    socket: Duplex,
    private readonly listener: ProcessListener,
    private readonly pacer: OutputPacer,
  ) {
    this.control = new LineChannel(socket, { line: (text) => this.receive(text) });
    socket.once('close', () => this.disconnected());
  }

  static of(
    child: ChildProcess,
    address: string,
    program: ProgramToStart,
    listener: ProcessListener,
    pacer: OutputPacer,
  ): KeptGroup {
    const keeper = `${child.pid} ${birthOf(child.pid!) ?? ''} ${address}`;
    const group = new KeptGroup(keeper, child.stdio[CONTROL_FD] as Duplex, listener, pacer);
    group.program = program;
    if (program.channel) group.channel = new LineChannel(child.stdio[CHANNEL_FD] as Duplex, listener);
    return group;
  }

  /** Returns undefined if the process has no keeper, or no longer. */
  static adopt(
    identity: ProcessIdentity,
    listener: ProcessListener,
    pacer: OutputPacer,
  ): KeptGroup | undefined {
    const [pid, birth = '', address] = identity.keeper?.split(' ') ?? [];
    if (address === undefined || !isAlive({ pid: Number(pid), birth })) return undefined;
    const group = new KeptGroup(
      identity.keeper,
      connect(`\0${socketName(address)}`).unref(),
      listener,
      pacer,
    );
    group.pid = identity.pid;
    group.birth = identity.birth;
    return group;
  }

  signal(name: string | undefined, workerDelay = 0): boolean {
    if (this.orphan !== undefined) return this.orphan.signal(name);
    if (name !== undefined) this.control.say(signalCommand(name, workerDelay));
    return !this.isEmpty;
  }

  say(line: string): void {
    this.channel?.say(line);
  }

  lease(lease: ProcessLease | undefined): void {
    if (this.orphan !== undefined) this.orphan.lease(lease);
    else this.control.say(lease === undefined ? 'unlease' : leaseCommand(lease));
  }

  release(): void {
    this.isEmpty = true;
    this.orphan?.release();
    this.control.say('release');
  }

  private receive(text: string): void {
    if (text.startsWith('> ')) return void this.lines.push(text.slice(2));
    const [kind, argument, word] = text.split(' ');
    const number = Number(argument);
    switch (kind) {
      case 'main':
        this.pid = number;
        this.birth = birthOf(number) ?? '';
        return this.listener.identified?.();
      case 'batch':
        return this.batch(this.lines.splice(0), number);
      case 'exited':
        return this.ended({ kind: 'exit', code: number });
      case 'killed':
        return this.ended({ kind: 'signal', signal: signalName(number) });
      case 'error': {
        const { command, directory, user } = this.program ?? {};
        const step = word === 'chdir' || word === 'setuid' ? word : 'spawn';
        const subject = { chdir: directory, setuid: user, spawn: command?.[0] }[step];
        const code = getSystemErrorName(-number);
        return this.ended({ kind: 'not-started', reason: `${step} ${subject} ${code}`, step, code });
      }
      case 'empty':
        return this.emptied();
      default:
    }
  }

  private batch(lines: string[], dropped: number): void {
    const excess = lines.splice(0, this.pacer.excessOf(lines));
    this.backlog.add(lines, dropped + bytesOf(excess));
    // A skipped batch counts as one line.
    const delay = this.pacer.delayAfter(this.backlog.skipping ? lines.slice(-1) : lines);
    setTimeout(() => this.control.say('more'), delay).unref();
  }

  private ended(end: ProcessEnd): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (this.channel === undefined) this.listener.ended(end);
    else this.channel.afterLastWords(() => this.listener.ended(end));
  }

  private emptied(): void {
    this.backlog.flush();
    this.isEmpty = true;
    if (this.hasEnded) this.listener.emptied?.();
  }

  private disconnected(): void {
    if (this.isEmpty) return this.ended({ kind: 'unknown' });
    this.keeper = undefined;
    this.orphan = PlainGroup.adopt(this, { ended: (end) => this.ended(end) });
    if (this.orphan === undefined) {
      this.emptied();
      this.ended({ kind: 'unknown' });
    } else if (this.program !== undefined) {
      // The keeper was killed, so nobody reads the program's output or learns its exit code.
      this.orphan.signal('SIGKILL');
      this.ended({ kind: 'signal', signal: 'SIGKILL' });
    }
  }
}
