import type { LoadInput, SectionSchema } from '../configuration.js';
import type { Entry, Section } from '../corosync-conf.js';
import type { Problems } from '../problems.js';
import { shown } from '../text.js';
import { assignedName, parseEnvironment } from './environment-file.js';
import { MASK } from './redactor.js';
import { SchemaCursor } from './schema-cursor.js';

const REFERENCE = /^(.+)_(file|env)$/;

/** A setting whose value only its plugin gets: it is secret or a variable, or comes from a file or the environment. */
export interface HiddenSetting {
  /** The names of its sections, and its own. */
  readonly path: readonly string[];
  readonly line: number;
  /** Undefined if it could not be read. */
  readonly value: string | undefined;
  readonly isSecret: boolean;
  /** Whether the value stands in the configuration file itself. */
  readonly isInline?: boolean;
}

export interface ResolvedSettings {
  /** For the plugins: with `NAME` and its value in place of `NAME_file` and `NAME_env`. */
  readonly resolved: Section;
  /** For the database: as it was written, without the secrets. */
  readonly visible: Section;
  readonly hidden: readonly HiddenSetting[];
}

/** Finds the secrets in the sections that have these schemas, and reads the files and variables that they refer to. */
export function resolveSettings(
  root: Section,
  schemas: ReadonlyMap<string, SectionSchema>,
  input: LoadInput,
  problems: Problems,
): ResolvedSettings {
  const hidden: HiddenSetting[] = [];
  const visit = (section: Section, path: readonly string[], cursor: SchemaCursor | undefined): Section[] => {
    const resolved: Section = { ...section, items: [] };
    const visible: Section = { ...section, items: [] };
    // A misplaced `pg.password` has no effect, but would have the same key in the database.
    const cursorAt = (name: string): SchemaCursor | undefined => {
      if (path.length > 0) return cursor?.child(name);
      const [first = '', ...rest] = name.split('.');
      const schema = schemas.get(first);
      return schema && rest.reduce((outer, key) => outer.child(key), new SchemaCursor(schema));
    };
    for (const item of section.items) {
      if (item.kind === 'section') {
        const inner = cursorAt(item.name);
        const [withValues, withoutSecrets] = inner ? visit(item, [...path, item.name], inner) : [item, item];
        resolved.items.push(withValues!);
        visible.items.push(withoutSecrets!);
        continue;
      }
      const target = cursor && targetOf(item.key, cursor);
      const key = target ?? item.key;
      const { isSecret = false, hasVariables = false } = cursorAt(key) ?? {};
      const name = [...path, key].join('.');
      const isInline = target === undefined;
      const value = isInline ? item.value : read(item, name, input, problems);
      const isEnvironmentFile = hasVariables && item.key === `${key}_file` && value !== undefined;
      for (const each of isEnvironmentFile ? variablesIn(value, item, problems) : [value ?? ''])
        resolved.items.push({ ...item, key, value: each });
      if (isSecret || hasVariables || !isInline)
        hidden.push({ path: [...path, key], line: item.line, value, isSecret, isInline });
      if (hasVariables && isInline) visible.items.push({ ...item, value: assignedName(item.value) + MASK });
      else if (!isSecret || !isInline) visible.items.push(item);
      else if (input.readableByOthers)
        problems.warning(
          'COTERIE_W_CONFIG_SECRET_EXPOSED',
          item.line,
          `${name} is secret, but every user of this machine can read this file.`,
        );
    }
    return [resolved, visible];
  };
  const [resolved, visible] = visit(root, [], undefined) as [Section, Section];
  return { resolved, visible, hidden };
}

/** Returns `password` for `password_file`, unless the plugin gives that name a meaning of its own. */
function targetOf(key: string, section: SchemaCursor): string | undefined {
  const target = REFERENCE.exec(key)?.[1];
  if (target === undefined || section.declares(key)) return undefined;
  const isReference = section.child(target).isSecret || (section.declares(target) && !section.accepts(key));
  return isReference ? target : undefined;
}

function variablesIn(text: string, { value: file, line }: Entry, problems: Problems): readonly string[] {
  const parsed = parseEnvironment(text);
  if (typeof parsed !== 'number') return parsed;
  const fault = `line ${parsed} of ${shown(file)} is not NAME=value`;
  if (assignedName(text) === '') {
    problems.error('COTERIE_E_CONFIG_SOURCE', line, `${fault}.`);
    return [];
  }
  // That is how a program gets a value of several lines, such as a certificate.
  problems.warning('COTERIE_W_CONFIG_SUSPICIOUS', line, `${fault}, so the whole file is one variable.`);
  return [text];
}

function read(
  { key, value, line }: Entry,
  name: string,
  { sources }: LoadInput,
  problems: Problems,
): string | undefined {
  // A secret is easily pasted where its place belongs.
  const place = /^(\.{0,2}\/|[A-Z][A-Z0-9_]*$)/.test(value) ? ` ${shown(value)}` : '';
  const isFile = key.endsWith('_file');
  const what = `${name} comes from the ${isFile ? 'file' : 'environment variable'}${place}`;
  const found = isFile ? sources?.file(value) : sources?.variable(value);
  if (typeof found === 'string') return found;
  const fault = found?.fault ?? 'cannot be read here';
  if (isFile || sources?.isOfNode)
    problems.error('COTERIE_E_CONFIG_SOURCE', line, `${what}, which ${fault}.`);
  else problems.warning('COTERIE_W_CONFIG_SOURCE', line, `${what}, which ${fault} for this command.`);
  return undefined;
}
