import { spawn } from 'node:child_process';
import { ExitCode } from './exit-codes.js';

/** The report of a daemon in the background to the command that has started it. */
export type Report = { readonly ready: true } | { readonly failed: string };

/** Restarts this program in the background, and waits until it is ready. Returns the exit code for this process. */
export function runDetached(program: string, args: readonly string[]): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [...process.execArgv, program, '--detached', ...args], {
      detached: true,
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    child.on('message', (report: Report) => {
      if ('failed' in report) process.stderr.write(`${report.failed}\n`);
      else {
        child.disconnect();
        child.unref();
        resolve(ExitCode.LEFT);
      }
    });
    child.on('error', (error) => {
      process.stderr.write(`coteried: ${error.message}\n`);
      resolve(ExitCode.INTERNAL);
    });
    child.on('exit', (code) => resolve(code ?? ExitCode.INTERNAL));
  });
}

/** Reports to the parent process, which may have ended. */
export function reportToParent(report: Report): Promise<void> {
  return new Promise((resolve) => {
    if (!process.connected || process.send === undefined) return resolve();
    process.send(report, undefined, undefined, () => resolve());
  });
}
