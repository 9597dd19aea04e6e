import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { findPackage, packageFiles } from '@coterie/core';
import { installCommand } from 'create-coterie';
import { dependenciesOf, packageJsonIn } from './plugin-daemon.js';

/**
 * Installs what a project lacks, and runs its script `build`, or else its TypeScript compiler. Their output goes to the
 * terminal.
 * @returns whether all has worked
 */
export async function build(
  folder: string,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<boolean> {
  if ([...dependenciesOf(folder).values()].includes(undefined)) {
    const { root, command } = installCommand(folder);
    print(`  ${command[0]} install`);
    if (!(await run(root, command, signal))) return false;
  }
  const command = buildCommand(folder);
  return command === undefined || run(folder, command, signal);
}

/** Returns undefined if the project needs no build. */
function buildCommand(folder: string): readonly string[] | undefined {
  if (packageJsonIn(folder).scripts?.['build'] !== undefined) return ['npm', 'run', '--silent', 'build'];
  const typescript =
    existsSync(join(folder, 'tsconfig.json')) && findPackage('typescript', folder, packageFiles);
  return typescript ? [process.execPath, join(typescript, 'bin/tsc')] : undefined;
}

async function run(
  cwd: string,
  [program, ...args]: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const child = spawn(program!, args, { cwd, signal, stdio: ['ignore', 'inherit', 'inherit'] });
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    return code === 0;
  } catch (error) {
    if (!signal.aborted) process.stderr.write(`cannot run ${program}: ${(error as Error).message}\n`);
    return false;
  }
}
