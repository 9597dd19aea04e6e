import { spawn, type ChildProcess } from 'node:child_process';
import { attempt } from '../../diagnostics/attempt.js';
import type { ProcessLease } from '../../ports/processes.js';
import { signalNumber } from './keeper.js';

/** Each line is a lease: its seconds or 0, its signal, and the tenths of a second until SIGKILL. */
const SCRIPT = `
trap '' HUP INT QUIT TERM
group=$1
next() {
  if [ "$1" = 0 ] || ! command -v timeout >&2; then read -r line
  else line=$(timeout -s KILL "$1" sh -c 'read -r line && echo "$line"'); fi
}
set -- 0 9 0
while next "$1"; do set -- $line; done
kill "-$2" "-$group"
left=$3
while [ $((left -= 1)) -ge 0 ]; do sleep 0.1; kill -0 "-$group" || exit; done
kill -9 "-$group"`;

/** Enforces the lease of a process group where no keeper runs. It is a shell, because Node.js needs too much memory. */
export class ShellGuard {
  private readonly shell: ChildProcess;

  /** @param descriptor stays open until the group was killed */
  constructor(group: number, descriptor: number | undefined) {
    this.shell = spawn('/bin/sh', ['-c', SCRIPT, 'coterie-guard', `${group}`], {
      cwd: '/',
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore', descriptor ?? 'ignore'],
    });
    // A program must not run with a lease that nobody enforces.
    this.shell.on('error', () => attempt(() => process.kill(-group, 'SIGKILL')));
    this.shell.stdin?.on('error', () => undefined);
  }

  renew({ duration, signal, grace }: ProcessLease): void {
    const seconds = duration === Infinity ? 0 : Math.max(1, Math.ceil(duration / 1000));
    this.shell.stdin?.write(`${seconds} ${signalNumber(signal)} ${Math.ceil(grace / 100)}\n`);
  }

  dismiss(): void {
    this.shell.kill('SIGKILL');
  }
}
