/* The flags of Node.js that an engine's threads and processes inherit. */
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { attempt } from '@coterie/contract';

/**
 * The flags that a child inherits. Loaders and permissions must apply to the engine's module there too, but a second
 * inspector would find its port taken. What `--env-file` has read is in the environment.
 */
const VALUE_FLAG = /^(-r|-C|--(require|import|conditions|(experimental-)?loader|allow-fs-(read|write)))(=|$)/;
const PLAIN_FLAG =
  /^--(experimental-|permission$|allow-|enable-source-maps|preserve-symlinks|use-(system|openssl)-ca|dns-result-order=)/;
/** The flags that a thread refuses. It shares their effect with its process. */
const PROCESS_FLAG = /^--(use-|experimental-wasm-)/;
const PRELOAD = /(?<=^|\s)(-r|--require|--import|--(?:experimental-)?loader)([= ])([^\s"]+)/g;

/** The folder from which the node's own preloads were resolved. */
const START = attempt(() => process.cwd());

interface Inherited {
  readonly execArgv: string[];
  readonly env: NodeJS.ProcessEnv;
}

export function inheritedByProcess(): Inherited {
  const options = process.env['NODE_OPTIONS']
    ?.replaceAll(/--inspect\S*/g, '')
    .replaceAll(PRELOAD, (all, flag: string, space: string, specifier: string) => {
      const found = anchored(flag, specifier);
      return found === specifier ? all : flag + space + JSON.stringify(found);
    });
  const execArgv = inheritedFlags().map((flag, at, all) => {
    const [, name, value] = /^(--[a-z-]+)=(.*)$/s.exec(flag) ?? [];
    return name === undefined ? anchored(all[at - 1], flag) : `${name}=${anchored(name, value!)}`;
  });
  return { execArgv, env: { ...process.env, NODE_OPTIONS: options } };
}

/** Returns a thread's flags and environment. It inherits them by itself, unless it would refuse one or miss a preload. */
export function inheritedByThread(): Partial<Inherited> {
  if (process.execArgv.some((flag) => flag.startsWith('--input-type'))) return { execArgv: [] };
  const { execArgv, env } = inheritedByProcess();
  const options = process.env['NODE_OPTIONS']?.replaceAll(/--inspect\S*/g, '');
  if (execArgv.join() === inheritedFlags().join() && env['NODE_OPTIONS'] === options) return {};
  return { execArgv: execArgv.filter((flag) => !PROCESS_FLAG.test(flag)), env };
}

/** Returns the flags that limit this process's heap. `NODE_OPTIONS` reaches a child process in any case. */
export function heapFlags(): string[] {
  return process.execArgv.filter((flag) => /^--max[-_]old[-_]space[-_]size([-_]percentage)?=/.test(flag));
}

function inheritedFlags(): string[] {
  const takesNext = (flag = ''): boolean => VALUE_FLAG.exec(flag)?.at(-1) === '';
  return process.execArgv.filter(
    (flag, at, all) => VALUE_FLAG.test(flag) || PLAIN_FLAG.test(flag) || takesNext(all[at - 1]),
  );
}

/** Anchors a preload in the initial folder. Node.js would use the current one, which the program may have changed. */
function anchored(flag: string | undefined, specifier: string): string {
  const here = attempt(() => process.cwd());
  if (START === undefined || here === START || !/^(-r|--require|--import|--.*loader)$/.test(flag ?? ''))
    return specifier;
  const find = (folder: string | undefined): string | undefined =>
    folder && attempt(() => createRequire(join(folder, 'index.js')).resolve(specifier));
  const isRelative = /^\.\.?\//.test(specifier);
  if (flag === '-r' || flag === '--require')
    return isRelative ? resolve(START, specifier) : find(here) ? specifier : (find(START) ?? specifier);
  if (isRelative) return new URL(specifier, pathToFileURL(`${START}/`)).href;
  const file = find(here) ? undefined : find(START);
  return file === undefined ? specifier : pathToFileURL(file).href;
}
