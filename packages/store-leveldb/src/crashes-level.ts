import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const PROBE = fileURLToPath(new URL('probe.js', import.meta.url));

/** LevelDB aborts its process on some damaged tables. So a child process reads a database before the node does. */
export function crashesLevel(path: string): Promise<boolean> {
  const env = { ...process.env, NODE_OPTIONS: '' };
  return new Promise((resolve) => {
    spawn(process.execPath, [PROBE, path], { env, stdio: 'ignore' })
      .once('error', () => resolve(false))
      .once('exit', (_, signal) =>
        resolve(signal === 'SIGABRT' || signal === 'SIGSEGV' || signal === 'SIGBUS'),
      );
  });
}
