import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';

/** Reads a process group, and kills it at the end of the input. */
const SCRIPT = `trap '' HUP INT QUIT TERM; read -r group || exit; read -r end; kill -s KILL -- "-$group"`;

/**
 * A process that kills a program if this process dies. It shares the connection to the daemon, so the daemon releases
 * the lock only after that. It is a shell, because a second Node.js would double the memory of the command.
 */
export class Guard implements Disposable {
  private constructor(private readonly shell: ChildProcess) {}

  /** @param connection the descriptor of the socket */
  static async start(connection: number | undefined): Promise<Guard> {
    const shell = spawn('/bin/sh', ['-c', SCRIPT, 'coterie-lock-guard'], {
      cwd: '/',
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore', connection ?? 'ignore'],
    });
    await once(shell, 'spawn');
    shell.stdin!.on('error', () => undefined);
    return new Guard(shell);
  }

  watch(group: number): void {
    this.shell.stdin!.write(`${group}\n`);
  }

  [Symbol.dispose](): void {
    this.shell.kill('SIGKILL');
  }
}
