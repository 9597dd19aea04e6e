/* A repeated section or setting of a plugin may have a label, as in `process.web`, for tools that need unique names. */
import type { SectionSchema } from './configuration.js';
import type { Section } from './corosync-conf.js';
import { SchemaCursor } from './secrets/schema-cursor.js';

/** Returns the file without its labels, which have no meaning. */
export function withoutLabels(root: Section, schemas: ReadonlyMap<string, SectionSchema>): Section {
  const items = root.items.map((item) => {
    if (item.kind === 'entry') return item;
    const schema = schemas.get(item.name);
    return schema === undefined ? item : unlabelled(item, new SchemaCursor(schema));
  });
  return { ...root, items };
}

/** Returns whether this name may have a label in the section. An open section gives each name a meaning of its own. */
export function takesLabel(name: string, section: SchemaCursor, label = 'label'): boolean {
  return section.declares(name) && section.child(name).isList && !section.accepts(`${name}.${label}`);
}

function unlabelled(section: Section, cursor: SchemaCursor): Section {
  const plain = (written: string): string => {
    const [, name, label] = /^([^.]+)\.([\w-]+)$/.exec(written) ?? [];
    return name !== undefined && takesLabel(name, cursor, label) ? name : written;
  };
  const items = section.items.map((item) => {
    if (item.kind === 'entry') return { ...item, key: plain(item.key) };
    const name = plain(item.name);
    return unlabelled({ ...item, name }, cursor.child(name));
  });
  return { ...section, items };
}
