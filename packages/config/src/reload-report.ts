import { isDeepStrictEqual } from 'node:util';
import type { Database, ReloadReport } from '@coterie/contract';
import { agreedSettings } from './agreed-settings.js';
import type { Configuration, Loaded } from './configuration.js';
import { formatProblem } from './problems.js';
import { planReload, type Reload } from './reload.js';
import { sameKey } from './shared-key.js';
import { UNOWNED } from './unowned-keys.js';

const UNLISTED: readonly string[] = [
  'COTERIE_E_CONFIG_LOCAL_NODE',
  'COTERIE_E_CONFIG_REMOVED',
  'COTERIE_E_CONFIG_RELOAD_LOCAL',
];

/** The database has separate keys for the repeated parts of these sections. */
const INDEXED = new Set(['totem', 'nodelist', 'logging', 'uidgid']);

export interface ReviewedReload {
  /** Undefined if the file has errors. */
  readonly reload: Reload | undefined;
  readonly report: ReloadReport;
}

/** Plans the reload of a file that was read again, and reports its changes and problems. */
export function reviewReload(
  old: Configuration,
  { configuration, problems }: Loaded,
  database: Database | undefined,
): ReviewedReload {
  const reload = configuration && database && planReload(old, configuration, database);
  const all = [...problems, ...(reload?.problems ?? [])];
  const lines = (severity: string) =>
    all.filter((problem) => problem.severity === severity).map(formatProblem);
  const errors = lines('error');
  const changed = reload === undefined ? [] : changes(old, reload);
  const warnings = lines('warning');
  if (errors.length === 0 && configuration !== undefined)
    return { reload, report: { changed, warnings, errors, settings: agreedSettings(configuration) } };
  configuration?.key?.wipe();
  const unlisted = all.every(({ severity, code }) => severity !== 'error' || UNLISTED.includes(code));
  return { reload: undefined, report: { changed: [], warnings, errors, ...(unlisted && { unlisted }) } };
}

/** A new secret, or a new key in the same file, is a change too, although no key of the database shows it. */
function changes(old: Configuration, { configuration, deleted, set }: Reload): string[] {
  const changed = new Set([...deleted, ...set.keys(), ...configuration.secrets.changedSince(old.secrets)]);
  if (!sameKey(old.key, configuration.key)) changed.add('totem.keyfile');
  for (const path of changedSubsections(old, configuration))
    if (![...changed].some((key) => key.startsWith(`${path}.`))) changed.add(path);
  return [...changed].filter((key) => !key.startsWith(UNOWNED)).sort();
}

/** The database holds only the last of repeated sections and settings, so it misses an edit of the others. */
function changedSubsections(old: Configuration, next: Configuration): string[] {
  const names = new Set(Array.from(next.keys.keys(), (key) => key.split('.', 1)[0]!));
  return [...names]
    .filter((name) => !INDEXED.has(name))
    .flatMap((name) => {
      const after = next.section(name);
      return Object.entries(old.section(name))
        .filter(([key, before]) => typeof before === 'object' && !isDeepStrictEqual(before, after[key]))
        .map(([key]) => `${name}.${key}`);
    });
}
