/* The flags of Node.js that an engine's threads and processes inherit. */
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { attempt } from '@coterie/contract';
import type { LoadedCode } from './launch.js';

/**
 * The flags that would harm a process of actions, which inherits all others, from the command line and from
 * NODE_OPTIONS. They select another program, take a port or a file name that the node has taken, or let one job's
 * stray error end all jobs. What `--env-file` has read is in the environment.
 */
const HARMFUL_FLAG =
  /^(-(e|p|pe|i|c)$|--(eval|print|interactive|check|input-type|entry-url|run|hot|title|debug-port|env-file.*|inspect.*|watch.*|(experimental-)?test.*|build-snapshot.*|snapshot-blob|(cpu|heap)-prof-name|report-filename|trace-event.*|abort-on-uncaught-exception)$)/;
/** The flags that threads and trial processes inherit, so that they load the engine's module as the node has. */
const LOADING_FLAG =
  /^(-r$|-C$|--(require$|import$|conditions$|loader$|experimental-|permission$|allow-|enable-source-maps|preserve-symlinks|use-(system|openssl)-ca|dns-result-order))/;
/** With these variables, a library in the child would report to the service manager in the name of the node. */
const WITHOUT_SERVICE_MANAGER = {
  NOTIFY_SOCKET: undefined,
  WATCHDOG_USEC: undefined,
  WATCHDOG_PID: undefined,
};
/** The flags that a thread refuses. It shares their effect with its process. */
const PROCESS_FLAG = /^--(use-|experimental-wasm-)/;

/** The folder from which the node's own preloads were resolved. */
const START = attempt(() => process.cwd());

type Role = keyof LoadedCode['mains'];

interface Inherited {
  readonly execArgv: string[];
  readonly env: NodeJS.ProcessEnv;
}

export function inheritedByProcess(role: Role): Inherited {
  const execArgv = selected(process.execArgv, role === 'actions' ? isHarmless : isLoading);
  return inherited(execArgv, selected(nodeOptions(), isHarmless));
}

/** Returns a thread's flags and environment. It inherits them by itself, unless it would refuse one or miss a preload. */
export function inheritedByThread(): Partial<Inherited> {
  if (process.execArgv.some((flag) => flag.startsWith('--input-type'))) return { execArgv: [] };
  const isAccepted = (name: string): boolean => isLoading(name) && !PROCESS_FLAG.test(name);
  const [execArgv, options] = [selected(process.execArgv, isAccepted), selected(nodeOptions(), isAccepted)];
  const missesPreload = [execArgv, options].some((words) => withAnchors(words).join() !== words.join());
  return missesPreload ? inherited(execArgv, options) : {};
}

function inherited(execArgv: readonly string[], options: readonly string[]): Inherited {
  const NODE_OPTIONS = withAnchors(options).map(quoted).join(' ') || undefined;
  return {
    execArgv: withAnchors(execArgv),
    env: { ...process.env, ...WITHOUT_SERVICE_MANAGER, NODE_OPTIONS },
  };
}

function isHarmless(name: string): boolean {
  return !HARMFUL_FLAG.test(name);
}

function isLoading(name: string): boolean {
  return LOADING_FLAG.test(name);
}

/** Returns the flags whose names are wanted, with their values. */
function selected(words: readonly string[], isWanted: (name: string) => boolean): string[] {
  let isSelected = false;
  return words.filter((word) => {
    // Any other word is the value of the flag before it.
    if (!word.startsWith('-')) return isSelected;
    return (isSelected = isWanted(word.replace(/=.*/s, '').replaceAll('_', '-')));
  });
}

/** Splits NODE_OPTIONS as Node.js does: at spaces outside of double quotes, within which a backslash escapes. */
function nodeOptions(): string[] {
  const words = process.env['NODE_OPTIONS']?.match(/(?:[^ "]|"(?:[^"\\]|\\.)*")+/gs) ?? [];
  return words.map((word) =>
    word.replaceAll(/"((?:[^"\\]|\\.)*)"/gs, (_, inside: string) => inside.replaceAll(/\\(.)/gs, '$1')),
  );
}

function quoted(word: string): string {
  return /[ "]/.test(word) ? `"${word.replaceAll(/["\\]/g, '\\$&')}"` : word;
}

function withAnchors(words: readonly string[]): string[] {
  return words.map((word, at) => {
    const [, name, value] = /^(--[a-z-]+)=(.*)$/s.exec(word) ?? [];
    return name === undefined ? anchored(words[at - 1], word) : `${name}=${anchored(name, value!)}`;
  });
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
