import { rmdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { isMainThread } from 'node:worker_threads';

/**
 * Each daemon of a development cluster loads this module before its own code (`node --import`). It ends the daemon when
 * its standard input ends, because then `coterie dev`, which has the other end, has ended too, for whatever reason.
 */

/** Milliseconds that the daemon may take to end before it is killed. */
const END_TIMEOUT = 5_000;

// The daemon's child processes and threads would inherit this module with its flags, but not its standard input.
const at = process.execArgv.indexOf(import.meta.url);
if (at > 0) process.execArgv.splice(at - 1, 2);
if (isMainThread) endWithInput();

function endWithInput(): void {
  process.stdin.on('end', () => {
    process.once('exit', removeRunFolder);
    process.kill(process.pid, 'SIGTERM');
    setTimeout(() => process.kill(process.pid, 'SIGKILL'), END_TIMEOUT).unref();
  });
  process.stdin.on('error', () => process.kill(process.pid, 'SIGKILL'));
  process.stdin.resume();
  process.stdin.unref();
}

/** Removes the daemon's run folder, and after the last daemon the cluster's, because `coterie dev` no longer can. */
function removeRunFolder(): void {
  const option = process.argv.indexOf('--run-dir');
  const folder = option < 0 ? undefined : process.argv[option + 1];
  if (folder === undefined) return;
  try {
    rmdirSync(folder);
    rmdirSync(dirname(folder));
  } catch {
    // Another daemon still uses the cluster's folder.
  }
}
