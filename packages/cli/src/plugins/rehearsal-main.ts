/** The program of `rehearseInChild`. */
import { readConfiguration, type Problem } from '@coterie/config';
import { readPlugins } from '@coterie/core';
import { loadForRehearsal, rehearse } from '@coterie/core/internal';
import { CoterieError } from '@coterie/sdk';
import { notRehearsed, type Place, type Rehearsal } from './rehearsal.js';

const PATH_CODES: readonly string[] = ['COTERIE_E_LOG_FILE', 'COTERIE_E_STATE_WRITE'];

async function run(place: Place): Promise<Rehearsal> {
  const plan = readPlugins({ project: place.project });
  const { configuration } = await readConfiguration(place, plan, true);
  if (configuration === undefined) return notRehearsed('warning', 'it cannot be read a second time');
  const loaded = await loadForRehearsal(plan);
  if (loaded.problems.length > 0) return { problems: [], pluginProblems: loaded.problems };
  // The file may be for another host, and the daemon may run as another user.
  const severity = 'warning';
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
  return { problems, pluginProblems: loaded.warnings };
}

process.send!({ rehearsal: await run(JSON.parse(process.argv[2]!) as Place) }, () => process.exit());
