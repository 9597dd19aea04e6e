import { LENIENT_SECTIONS } from './compatibility.js';
import type { SectionSchema } from './configuration.js';
import { sectionsOf, type Section } from './corosync-conf.js';
import { closestName } from './did-you-mean.js';
import type { Problems } from './problems.js';
import { coreSchemas } from './schema-sections.js';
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
  const owner = [...absent].find(([, schema]) => keys.every((key) => declares(schema, [key])));
  return closestName(unknown.name, absent.keys()) ?? owner?.[0];
}

/** Refuses a plugin's setting that stands only outside of its section, such as `payments.limit` at the top level. */
export function checkMisplaced(
  root: Section,
  pluginSchemas: ReadonlyMap<string, SectionSchema>,
  problems: Problems,
): void {
  const schemaOf = (name: string): SectionSchema | undefined =>
    LENIENT_SECTIONS.has(name) ? undefined : pluginSchemas.get(name);
  const outside = root.items.filter((item) => item.kind === 'entry' || !schemaOf(item.name));
  for (const { path, line } of settingsOf(outside)) {
    const [top = '', ...below] = path;
    const at = path.findIndex((name, index) => declares(schemaOf(name), path.slice(index + 1)));
    const around = coreSchemas.get(top) ?? pluginSchemas.get(top);
    if (at < 0 || (at > 0 && declares(around, below))) continue;
    const [name, key] = [path[at]!, path.slice(at + 1).join('.')];
    const own = sectionsOf(root, name);
    // The section of another program may use the same names, so even an empty section of the plugin settles the doubt.
    if (around === undefined && own.length > 0) continue;
    const given = settingsOf(own.flatMap(({ items }) => items));
    if (given.some((setting) => plainName(setting.path.join('.')) === plainName(key))) continue;
    const message = `${path.join('.')} has no effect, so the default would apply. Write "${key}" into the section "${name}", at the top level of the file.`;
    problems.error('COTERIE_E_CONFIG_SECTION', line, message);
  }
}

function settingsOf(items: Section['items'], above: string[] = []): { path: string[]; line: number }[] {
  return items.flatMap((item) =>
    item.kind === 'entry'
      ? { path: [...above, ...item.key.split('.')], line: item.line }
      : settingsOf(item.items, [...above, ...item.name.split('.')]),
  );
}

function declares(schema: SectionSchema | undefined, path: readonly string[]): boolean {
  const key = path.at(-1);
  if (schema === undefined || key === undefined) return false;
  const cursor = path.slice(0, -1).reduce((outer, name) => outer.child(name), new SchemaCursor(schema));
  return cursor.declares(key) || cursor.declares(plainName(key));
}

function plainName(key: string): string {
  return key.replace(/_(file|env)$/, '');
}
