import type { DatabaseValue } from '@coterie/contract';
import type { LoadInput, SectionSchema } from './configuration.js';
import { sectionsOf, type Section } from './corosync-conf.js';
import { accessKeys } from './database-keys.js';
import { interpret } from './interpret.js';
import type { Problems } from './problems.js';
import { coreSchemas } from './schema-sections.js';
import { shown } from './text.js';

/** A file of uidgid.d may have uidgid sections and nothing else. */
export function uidgidFile(
  root: Section,
  { host }: LoadInput,
  problems: Problems,
): Map<string, DatabaseValue> {
  if (problems.failed) return new Map();
  for (const item of root.items) {
    const name = item.kind === 'entry' ? item.key : item.name;
    if (item.kind === 'section' && name === 'uidgid') continue;
    problems.error(
      'COTERIE_E_CONFIG_UNKNOWN_KEY',
      item.line,
      `${shown(name)}: only "uidgid { }" is allowed here.`,
    );
  }
  const schema = coreSchemas.get('uidgid') as SectionSchema;
  interpret('uidgid', sectionsOf(root, 'uidgid'), schema, problems, true);
  return accessKeys(root, host, problems);
}
