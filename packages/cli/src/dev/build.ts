import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dependenciesOf, packageJsonIn } from './plugin-daemon.js';

/**
 * Installs what a project lacks, and runs its script `build` if it has one. Their output goes to the terminal.
 * @returns whether all has worked
 */
export async function build(
  folder: string,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<boolean> {
  if ([...dependenciesOf(folder).values()].includes(undefined)) {
    print('  npm install');
    if (!(await npm(folder, ['install', '--no-audit', '--no-fund'], signal))) return false;
  }
  if (packageJsonIn(folder).scripts?.['build'] === undefined) return true;
  return npm(folder, ['run', '--silent', 'build'], signal);
}

async function npm(cwd: string, args: readonly string[], signal: AbortSignal): Promise<boolean> {
  const child = spawn('npm', args, { cwd, signal, stdio: ['ignore', 'inherit', 'inherit'] });
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    return code === 0;
  } catch (error) {
    if (!signal.aborted) process.stderr.write(`cannot run npm: ${(error as Error).message}\n`);
    return false;
  }
}
