import { spawn } from 'node:child_process';
import { once } from 'node:events';

export interface BusyLoops {
  readonly count: number;
  /** The core that they all share. Default: any. */
  readonly core?: number;
  /** The seconds after which they end in any case. */
  readonly lifetime?: number;
}

/** Measures beside processes that never sleep. */
export async function besideLoops<T>(
  { count, core, lifetime = 3600 }: BusyLoops,
  measure: () => Promise<T>,
): Promise<T> {
  const pinned = core === undefined ? [] : ['taskset', '-c', `${core}`];
  // They begin together, because the first ones would slow down the start of the others.
  const script = `echo; read; SECONDS=0; while ((SECONDS < ${lifetime})); do :; done`;
  const loops = Array.from({ length: count }, () =>
    spawn('setpriv', ['--pdeathsig', 'KILL', ...pinned, 'bash', '--norc', '-c', script], {
      stdio: ['pipe', 'pipe', 'inherit'],
    }),
  );
  const gone = loops.map((loop) => once(loop, 'exit'));
  try {
    await Promise.all(loops.map((loop) => once(loop.stdout, 'data')));
    for (const loop of loops) loop.stdin.write('\n');
    return await measure();
  } finally {
    for (const loop of loops) loop.kill('SIGKILL');
    await Promise.all(gone);
  }
}
