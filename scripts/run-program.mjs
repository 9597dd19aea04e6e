import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { root } from './ready.mjs';

/** Leaves a session about a third of a core on a saturated machine with two. */
const BACKGROUND_NICE = 6;

/** Runs a program, and prints its output when it has ended. Returns the exit code. */
export async function runProgram([program, ...args], { background = false } = {}) {
  const child = spawn(program, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], detached: background });
  const chunks = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => chunks.push(chunk));
  const closed = new Promise((resolve) => child.once('close', resolve));
  const release = background ? await demote(child.pid) : undefined;
  const code = await closed;
  release?.();
  process.stdout.write(Buffer.concat(chunks));
  return code;
}

/**
 * Lowers the priority of a session. Linux shares the CPUs among sessions first, so it keeps its share beside any number of daemons,
 * which would starve a process with a nice value. Returns what to call when the session has ended.
 */
async function demote(session) {
  try {
    writeFileSync(`/proc/${session}/autogroup`, `${BACKGROUND_NICE}`);
  } catch {
    // Without autogroups it competes like any other process.
  }
  // A new clone has no packages yet when this module is loaded.
  const { onExit } = await import('signal-exit');
  // Ctrl-C does not reach another session.
  return onExit(() => void process.kill(-session));
}
