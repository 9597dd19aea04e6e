import type { SectionSchema } from './configuration.js';
import { sectionsOf, type Section } from './corosync-conf.js';
import { closestName } from './did-you-mean.js';
import { SchemaCursor } from './secrets/schema-cursor.js';

/**
 * Returns the plugin's section for which an unknown section was evidently written: the file lacks that section, and the
 * unknown one has nearly its name, or only its settings. The plugin would run with its defaults, and an engine would
 * pass these on to the whole cluster.
 */
export function intendedSection(
  unknown: Section,
  root: Section,
  pluginSchemas: ReadonlyMap<string, SectionSchema>,
): string | undefined {
  const absent = new Map([...pluginSchemas].filter(([name]) => sectionsOf(root, name).length === 0));
  const keys = unknown.items.map((item) => (item.kind === 'entry' ? item.key : item.name));
  if (keys.length === 0) return undefined;
  const declaresAll = ([, schema]: [string, SectionSchema]): boolean => {
    const cursor = new SchemaCursor(schema);
    return keys.every((key) => cursor.declares(key) || cursor.declares(key.replace(/_(file|env)$/, '')));
  };
  return closestName(unknown.name, absent.keys()) ?? [...absent].find(declaresAll)?.[0];
}
