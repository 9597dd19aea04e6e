import { isMisdecoded, NOT_TEXT, Redactor } from '@coterie/contract/host';
import type { LoadInput, SectionSchema, SettingText } from '../configuration.js';
import type { Entry, Section } from '../corosync-conf.js';
import { closestName } from '../did-you-mean.js';
import type { Problems } from '../problems.js';
import { shown } from '../text.js';
import { assignedName, parseEnvironment, type Doubt } from './environment-file.js';
import { SchemaCursor } from './schema-cursor.js';

const REFERENCE = /^(.+)_(file|env)$/;
/** A variable whose name suggests a secret, or whose value is a URL with a password. */
const SECRET_VARIABLE = /^[^=]*(PASS|PWD|SECRET|TOKEN|KEY|CRED)[^=]*=.|:\/\/[^/@:]*:[^/@]+@/i;
const MAX_LINES = 10;
/** The warning for each doubt. None shows a name or a value, because any line may be a part of a secret. */
const DOUBTS: Readonly<Record<Doubt, string>> = {
  encoding: `that ${NOT_TEXT}. Save the file as UTF-8`,
  skipped:
    'skipped, because that is not NAME=value with a name of letters, digits and _. Put quotes around a value of several lines',
  unquoted: 'that is not NAME=value. Put quotes around a value of several lines',
  padding:
    'that sets a variable, but looks like the end of a value in base64. Put quotes around a value of several lines',
  unclosed: 'the quote is closed only in a later line, so the assignments up to there are part of this value',
  comment:
    'the comment is part of the value. Move it to a line of its own, or put quotes around the whole value',
  quotes: 'the quotes are part of the value, because it is not enclosed in one pair of " or \'',
  backslash:
    'a backslash stays, but for one before ", \\, $ or ` in double quotes. In single quotes, all stay without this warning',
};

/** A setting whose value only its plugin gets: it is secret or a variable, or comes from a file or the environment. */
export interface HiddenSetting {
  /** The names of its sections, and its own. */
  readonly path: readonly string[];
  readonly line: number;
  /** The secret; undefined if it could not be read. */
  readonly value: string | undefined;
  readonly isSecret: boolean;
  /** Whether the value stands in the configuration file itself. */
  readonly isInline?: boolean;
}

export interface ResolvedSettings {
  /** The section for the plugins, with `NAME` and its value in place of `NAME_file` and `NAME_env`. */
  readonly resolved: Section;
  /** The section for the database: as it was written, without the secrets. */
  readonly visible: Section;
  readonly hidden: readonly HiddenSetting[];
}

/**
 * Finds the secrets in the sections that have these schemas, and reads the files and variables that they refer to.
 * @param known the names of all sections. A misspelt section has the secrets of the closest one, but no references.
 */
export function resolveSettings(
  root: Section,
  schemas: ReadonlyMap<string, SectionSchema>,
  known: readonly string[],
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
      const schema = schemas.get(known.includes(first) ? first : (closestName(first, known) ?? first));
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
      const target = cursor && schemas.has(path[0]!.split('.')[0]!) ? targetOf(item.key, cursor) : undefined;
      const key = target ?? item.key;
      const { isSecret = false, hasVariables = false } = cursorAt(key) ?? {};
      const name = [...path, key].join('.');
      const isInline = target === undefined;
      const isEnvironmentFile = hasVariables && item.key === `${key}_file`;
      const value = isInline ? item.value : read(item, name, input, problems, isEnvironmentFile);
      for (const each of isEnvironmentFile && value !== undefined
        ? variablesIn(value, item, problems)
        : [value ?? ''])
        resolved.items.push({ ...item, key, value: each });
      if (isSecret || hasVariables || !isInline)
        hidden.push({ path: [...path, key], line: item.line, value, isSecret, isInline });
      if (hasVariables && isInline)
        visible.items.push({ ...item, value: assignedName(item.value) + Redactor.mask });
      else if (!isSecret || !isInline) visible.items.push(item);
      if (
        isInline &&
        input.readableByOthers &&
        (isSecret || (hasVariables && SECRET_VARIABLE.test(item.value)))
      )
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
  const { variables, doubts } = parseEnvironment(text);
  for (const [doubt, numbers] of doubts) {
    const more = numbers.length > MAX_LINES ? ' and more' : '';
    const place = `line${numbers.length > 1 ? 's' : ''} ${numbers.slice(0, MAX_LINES).join(', ')}${more} of ${shown(file)}`;
    if (variables.length === 0)
      problems.error(
        'COTERIE_E_CONFIG_SOURCE',
        line,
        `${place}: ${DOUBTS[doubt === 'encoding' ? doubt : 'unquoted']}.`,
      );
    else problems.warning('COTERIE_W_CONFIG_SUSPICIOUS', line, `${place}: ${DOUBTS[doubt]}.`);
  }
  return variables;
}

function read(
  { key, value, line }: Entry,
  name: string,
  { sources }: LoadInput,
  problems: Problems,
  isEnvironmentFile: boolean,
): string | undefined {
  // Users sometimes paste the secret itself in place of its path or variable, so messages must not quote it.
  const place = /^(\.{0,2}\/|[A-Z][A-Z0-9_]*$)/.test(value) ? ` ${shown(value)}` : '';
  const isFile = key.endsWith('_file');
  const what = `${name} comes from the ${isFile ? 'file' : 'environment variable'}${place}`;
  const text = isFile ? sources?.file(value) : sources?.variable(value);
  // Any other file is one value, whereas the comments of an environment file may have any encoding.
  const found = isFile && !isEnvironmentFile ? checkEncoding(text) : text;
  if (typeof found === 'string') return found;
  if (isEnvironmentFile && found?.isEmpty) return '';
  const fault = found?.fault ?? 'cannot be read here';
  if (isFile || sources?.isOfNode)
    problems.error('COTERIE_E_CONFIG_SOURCE', line, `${what}, which ${fault}.`);
  else problems.warning('COTERIE_W_CONFIG_SOURCE', line, `${what}, which ${fault} for this command.`);
  return undefined;
}

function checkEncoding(text: SettingText | undefined): SettingText | undefined {
  const at = typeof text === 'string' ? text.split('\n').findIndex(isMisdecoded) : -1;
  return at < 0 ? text : { fault: `${NOT_TEXT} in line ${at + 1}` };
}
