import { pathToFileURL } from 'node:url';
import { type Configuration, FileEditor, type Problem } from '@coterie/config';
import { defaultRunDir } from '@coterie/contract/client';
import { loggerOf } from '@coterie/contract/host';
import {
  RecentLines,
  SharedFolders,
  systemClock,
  SystemHttpListener,
  systemProcesses,
  systemRandom,
  SystemTimers,
} from '@coterie/platform';
import { Executive } from '../executive.js';
import { settleNetmtu } from '../assembly/netmtu.js';
import { loadPlugins, type LoadResult } from '../plugins/load.js';
import type { PluginPlan } from '../plugins/plan.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import { daemonPorts } from './daemon-ports.js';
import { placeProblems, type Places } from './places.js';

const silent = loggerOf(() => undefined);

/** Imports plugins only for {@link rehearse}, so without supervision. */
export function loadForRehearsal(
  { order, choices }: Pick<PluginPlan, 'order' | 'choices'>,
  importModule = (path: string): Promise<unknown> => import(pathToFileURL(path).href),
): Promise<LoadResult> {
  const timers = new SystemTimers(systemClock);
  return loadPlugins(order, { importModule, timers, clock: systemClock }, choices?.providers);
}

/**
 * Builds everything that the daemon would run, and starts nothing. This finds the problems that only plugin code can
 * detect.
 * @param places the paths of the command line
 * @throws CoterieError for the first part that cannot be built
 */
export async function rehearse(
  configuration: Configuration,
  plugins: readonly LoadedPlugin[],
  places?: Places,
): Promise<readonly Problem[]> {
  const timers = new SystemTimers(systemClock);
  const idle = (): Promise<never> => Promise.reject(new Error('this daemon only checks its configuration'));
  const editor = new FileEditor(
    configuration.file,
    { inForce: () => configuration, check: idle, reload: idle },
    silent,
  );
  const executive = new Executive(await settleNetmtu(configuration, plugins, timers), plugins, {
    clock: systemClock,
    timers,
    random: systemRandom,
    logs: () => silent,
    // A running daemon may be writing to the real folder.
    storage: { read: () => undefined, write: () => undefined, save: () => Promise.resolve() },
    ringIds: { load: () => 0, reserve: (_, done) => done(), prepare: () => true },
    processes: systemProcesses,
    clientFiles: new SharedFolders(),
    httpListener: new SystemHttpListener(),
    configurationFile: { check: idle, reload: idle, reopenLogs: () => undefined },
    recentLog: new RecentLines(systemClock),
    hostPorts: daemonPorts(editor, places?.runDir ?? defaultRunDir()),
    listener: undefined,
    uid: -1,
  });
  const folders = plugins.flatMap(({ manifest }) => manifest.folder ?? []);
  // The files of a front-end have no bearing on a change of plugins, which is rehearsed without places.
  const ofFrontEnds = places === undefined ? [] : executive.checkFrontEnds();
  return [...placeProblems(configuration, folders, places), ...executive.check(), ...ofFrontEnds];
}
