import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { findPackage, packageFiles } from '@coterie/core';
import { installCommand } from 'create-coterie';
import { dependenciesOf, packageJsonIn } from './plugin-daemon.js';
import type { Spares } from './spares.js';

/** The build scripts of generated projects: the compiler with plain arguments, and then perhaps the manifest. */
const PLAIN_SCRIPT = /^tsc((?: [\w./-]+)*)( && coterie generate manifest)?$/;
const STDIO = ['ignore', 'inherit', 'inherit'] as const;

type Step = () => ChildProcess;

/**
 * Installs what a project lacks, and runs its script `build`, or else its TypeScript compiler. Their output goes to the
 * terminal.
 * @returns whether all has worked
 */
export async function build(
  folder: string,
  print: (line: string) => void,
  spares: Spares,
  signal: AbortSignal,
): Promise<boolean> {
  if ([...dependenciesOf(folder).values()].includes(undefined)) {
    const { root, command } = installCommand(folder);
    print(`  ${command[0]} install`);
    if (!(await run(stepOf(root, command), signal))) return false;
  }
  for (const step of stepsOf(folder, spares)) if (!(await run(step, signal))) return false;
  return true;
}

/** A plain script runs without npm, whose start takes half as long as the compiler. */
function stepsOf(cwd: string, spares: Spares): Step[] {
  const { build: script, prebuild, postbuild } = packageJsonIn(cwd).scripts ?? {};
  const [typescript, cli] = ['typescript', '@coterie/cli'].map((name) =>
    findPackage(name, cwd, packageFiles),
  );
  const compile = (args: readonly string[]): Step =>
    stepOf(cwd, [process.execPath, join(typescript!, 'bin/tsc'), ...args]);
  if (script === undefined) return typescript && existsSync(join(cwd, 'tsconfig.json')) ? [compile([])] : [];
  const [, args, manifest] = PLAIN_SCRIPT.exec(script) ?? [];
  // npm runs these two scripts around the build, and its settings can change how a script runs.
  const needsNpm = prebuild !== undefined || postbuild !== undefined || existsSync(join(cwd, '.npmrc'));
  if (needsNpm || args === undefined || typescript === undefined || (manifest && cli === undefined))
    return [stepOf(cwd, ['npm', 'run', '--silent', 'build'])];
  const generate: Step = () =>
    spares.start('manifest', {
      program: join(cli!, 'bin/coterie.js'),
      args: ['generate', 'manifest'],
      cwd,
      stdio: STDIO,
      modules: ['main.js', 'commands/generate/manifest.js'].map((path) => join(cli!, 'dist/bundle', path)),
    });
  return [compile(args.split(' ').slice(1)), ...(manifest ? [generate] : [])];
}

function stepOf(cwd: string, [program, ...args]: readonly string[]): Step {
  return () => spawn(program!, args, { cwd, stdio: [...STDIO] });
}

async function run(step: Step, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return false;
  const child = step();
  try {
    const [code] = (await once(child, 'exit', { signal })) as [number | null];
    return code === 0;
  } catch (error) {
    if (signal.aborted) child.kill();
    else process.stderr.write(`cannot run ${child.spawnfile}: ${(error as Error).message}\n`);
    return false;
  }
}
