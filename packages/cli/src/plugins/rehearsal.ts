import { fork } from 'node:child_process';
import { once } from 'node:events';
import type { Place, Problem } from '@coterie/config';
import type { PluginProblem } from '@coterie/core';

export interface Rehearsal {
  readonly problems: readonly Problem[];
  readonly pluginProblems: readonly PluginProblem[];
}

/** Runs the checks of `coteried -t` that need the code of plugins. That code may print, exit, or leave timers behind. */
export async function rehearseInChild(place: Place): Promise<Rehearsal> {
  const child = fork(new URL('rehearsal-main.js', import.meta.url), [JSON.stringify(place)], {
    stdio: ['inherit', 'ignore', 'inherit', 'ipc'],
  });
  let result: Rehearsal | undefined;
  child.on('message', (message: { rehearsal?: Rehearsal } | null) => (result ??= message?.rehearsal));
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  return result ?? notRehearsed(`their process has ended with ${signal ?? `exit code ${code}`}`);
}

export function notRehearsed(why: string): Rehearsal {
  const message = `the plugins have not checked the file, because ${why}`;
  return {
    problems: [],
    pluginProblems: [
      { code: 'COTERIE_E_PLUGIN_IMPORT', severity: 'warning', packageName: undefined, message },
    ],
  };
}
