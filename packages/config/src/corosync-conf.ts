import { type ConfSection, parseConf } from '@coterie/contract/host';
import type { Source } from './configuration.js';
import { Problems } from './problems.js';

export {
  confSections as sectionsOf,
  confValue as valueOf,
  type ConfEntry as Entry,
  type ConfSection as Section,
} from '@coterie/contract/host';

/** Runs the SDK's parser, and gives its problems their file and their codes. */
export function parseCorosyncConf(
  source: Source,
  secretSections: readonly string[] = [],
): { root: ConfSection; problems: Problems } {
  const parsed = parseConf({ ...source, secretSections });
  const problems = new Problems(source.file);
  for (const { kind, line, message } of parsed.problems) {
    if (kind === 'latin-1') problems.warning('COTERIE_W_CONFIG_ENCODING', line, message);
    else if (kind === 'utf-16') problems.error('COTERIE_E_CONFIG_ENCODING', line, message);
    else problems.error('COTERIE_E_CONFIG_SYNTAX', line, message);
  }
  return { root: parsed.root, problems };
}
