import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const PROBE = fileURLToPath(new URL('probe.js', import.meta.url));

/**
 * LevelDB aborts its process on some damaged tables. So a child process reads a database before the node does.
 * @throws Error if the child lacks resources or is killed, which says nothing about the files
 */
export function runProbe(path: string): Promise<'crashed' | 'locked' | 'ended'> {
  const env = { ...process.env, NODE_OPTIONS: '' };
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [PROBE, path], { env }, (error, stdout, stderr) => {
      const { signal, code } = error ?? {};
      // An upgrade may have removed the binary of this process.
      if (typeof code === 'string' && code !== 'ENOENT') return reject(error!);
      if (!signal) return resolve(stdout.includes('locked') ? 'locked' : 'ended');
      const asserted = signal === 'SIGABRT' && /deps\/leveldb|length_error/.test(stderr);
      if (stdout.includes('reading') && (asserted || signal === 'SIGSEGV' || signal === 'SIGBUS'))
        return resolve('crashed');
      reject(new Error(`the process that checks the files has ended with ${signal}`));
    });
  });
}
