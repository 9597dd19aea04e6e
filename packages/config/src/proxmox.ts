/*
 * Proxmox VE parses corosync.conf itself, and writes it back when a node joins or leaves (parse_conf and write_conf in
 * PVE::Corosync). It removes everything from "#" to the end of a line, and then splits the file into words.
 */
import type { LoadInput } from './configuration.js';
import type { Entry, Section } from './corosync-conf.js';
import { takesLabel } from './labels.js';
import type { Problems } from './problems.js';
import { SchemaCursor } from './secrets/schema-cursor.js';

/** The only sections that may share their name. */
const REPEATABLE = new Set(['node', 'interface']);
/** A name and its colon are one word, and a brace is a word of its own. */
const SPACING = { entry: /^[ \t]*\S+:[ \t]/, section: /^\ufeff?[ \t]*\S+[ \t]+\{/ };

/** Warns of what Proxmox VE cannot read, or would lose. It quotes no value, which may be a password. */
export function checkForProxmox(
  root: Section,
  { text = '', pluginSchemas }: LoadInput,
  problems: Problems,
): void {
  const lines = text.split('\n');
  const visit = (section: Section, cursor: SchemaCursor | undefined): void => {
    const seen = new Set<string>();
    for (const item of section.items) {
      const name = item.kind === 'entry' ? item.key : item.name;
      const warn = (what: string): void =>
        problems.warning(
          'COTERIE_W_CONFIG_SUSPICIOUS',
          item.line,
          `Proxmox VE manages this file, and ${what}.`,
        );
      if (seen.has(name) && !(item.kind === 'section' && REPEATABLE.has(name)))
        warn(repetitionFault(item.kind, name, cursor));
      seen.add(name);
      const fault = item.kind === 'entry' ? valueFault(item, cursor) : undefined;
      if (fault !== undefined) warn(fault);
      else if (!SPACING[item.kind].test(lines[item.line - 1] ?? ''))
        warn(`cannot read this line. Write it as "${name}${item.kind === 'entry' ? ': VALUE' : ' {'}"`);
      if (item.kind === 'entry') continue;
      const schema = section === root ? pluginSchemas.get(name) : undefined;
      visit(item, schema ? new SchemaCursor(schema) : cursor?.child(name.split('.')[0]!));
    }
  };
  visit(root, undefined);
}

function repetitionFault(kind: 'entry' | 'section', name: string, cursor: SchemaCursor | undefined): string {
  const what =
    kind === 'entry'
      ? `keeps only the last "${name}" of a section`
      : `cannot read a second section "${name}"`;
  return cursor !== undefined && takesLabel(name, cursor)
    ? `${what}. Give each a label of its own, as in "${name}.first" and "${name}.second"`
    : `${what}. Write only one`;
}

function valueFault({ key, value }: Entry, cursor: SchemaCursor | undefined): string | undefined {
  // Proxmox VE reads a line with a comment behind its value.
  const words = value.replace(/(^|[ \t]+)#.*/s, '');
  if (words === '') return `takes the next word for the value of "${key}". Give it a value, or remove it`;
  if (!/[ \t#]/.test(words)) return undefined;
  const what = `accepts no blank and no "#" in the value of "${key}"`;
  const name = key.split('.')[0]!;
  if (cursor?.declares(name) !== true) return what;
  return cursor.child(name).isCommand
    ? `${what}. Put the command into a script on each node, and write "${name}: PATH"`
    : `${what}. Put the value into a file on each node, and write "${name}_file: PATH"`;
}
