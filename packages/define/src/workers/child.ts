import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { attempt } from '@coterie/contract';
import type { EngineSource } from '../definition/version.js';

/**
 * Only these flags are inherited. Loaders must apply to the engine's module in the child too, but a second
 * inspector would find its port taken.
 */
const LOADER_FLAG = /^(-r|-C|--(require|import|conditions|(experimental-)?loader))(=|$)/;
const PLAIN_FLAG =
  /^--(experimental-|enable-source-maps|preserve-symlinks|use-(system|openssl)-ca|dns-result-order=|env-file=)/;
/** The ring gets the CPU first. */
const NICE = 5;

/**
 * Starts a process that imports an engine's code. It keeps no program running, and is the first that the kernel ends for lack of
 * memory.
 */
export function spawnChild(
  main: URL,
  source: EngineSource,
  stdio: StdioOptions,
  flags: readonly string[] = [],
): ChildProcess {
  const NODE_OPTIONS = process.env['NODE_OPTIONS']?.replaceAll(/--inspect\S*/g, '');
  const args = [...inheritedFlags(), ...flags, fileURLToPath(main), JSON.stringify(source)];
  const child = spawn(process.execPath, args, { stdio, env: { ...process.env, NODE_OPTIONS } });
  const { pid } = child;
  child.unref();
  if (pid === undefined) return child;
  attempt(() => setPriority(pid, NICE));
  attempt(() => writeFileSync(`/proc/${pid}/oom_score_adj`, '1000'));
  return child;
}

/** Returns the `source` that {@link spawnChild} has passed to this process. */
export function sourceOfChild(): EngineSource {
  return JSON.parse(process.argv.pop()!) as EngineSource;
}

function inheritedFlags(): string[] {
  const takesNext = (flag = ''): boolean => LOADER_FLAG.exec(flag)?.at(-1) === '';
  return process.execArgv.filter(
    (flag, at, all) => LOADER_FLAG.test(flag) || PLAIN_FLAG.test(flag) || takesNext(all[at - 1]),
  );
}
