/** The program of `rehearseInChild`. */
import { pathToFileURL } from 'node:url';
import { readConfiguration, withSchemas, type Place, type Problem } from '@coterie/config';
import { readPlugins, type PluginProblem } from '@coterie/core';
import { loadForRehearsal, rehearse } from '@coterie/core/internal';
import { CoterieError } from '@coterie/sdk';
import { isDefect } from './import-failure.js';
import type { Rehearsal } from './rehearsal.js';

const PATH_CODES: readonly string[] = ['COTERIE_E_LOG_FILE', 'COTERIE_E_STATE_WRITE'];

async function run(place: Place): Promise<Rehearsal> {
  const plan = readPlugins({ project: place.project });
  // The file may be for another host, and the daemon may run as another user, with other variables.
  const severity = 'warning';
  let hasDefect = false;
  const all = await loadForRehearsal(plan, (path) =>
    import(pathToFileURL(path).href).catch((error: unknown) => {
      hasDefect ||= isDefect(error);
      throw error;
    }),
  );
  const isImported = ({ packageName }: { readonly packageName: string | undefined }): boolean =>
    packageName === undefined || all.importTimes.has(packageName);
  if (hasDefect || all.problems.some(isImported)) return { problems: [], pluginProblems: all.problems };
  // The plugins that could be imported still check their sections.
  const loaded =
    all.problems.length === 0
      ? all
      : await loadForRehearsal({ ...plan, order: plan.order.filter(isImported) });
  const pluginProblems = [...all.problems, ...loaded.problems, ...loaded.warnings].map(
    (each): PluginProblem => ({ ...each, severity }),
  );
  if (loaded.problems.length > 0) return { problems: [], pluginProblems };
  const read = await readConfiguration(place, withSchemas(plan, loaded.schemas ?? new Map()), true);
  const { configuration } = read;
  // The command has found no error with the schemas of the packages, but the code may define further settings.
  if (configuration === undefined)
    return { problems: read.problems.filter((each) => each.severity === 'error'), pluginProblems };
  const found = await rehearse(configuration, loaded.plugins).catch((error: unknown): Problem[] => {
    const { redactor } = configuration.secrets;
    if (!(error instanceof CoterieError)) return redactor.rethrow(error);
    return [
      { code: error.code, severity, file: place.config, line: 0, message: redactor.text(error.message) },
    ];
  });
  const problems = found.map((each): Problem =>
    each.severity === 'error' && PATH_CODES.includes(each.code) ? { ...each, severity } : each,
  );
  return { problems, pluginProblems };
}

process.send!({ rehearsal: await run(JSON.parse(process.argv[2]!) as Place) }, () => process.exit());
