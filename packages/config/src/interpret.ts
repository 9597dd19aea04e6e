import { isObject } from '@coterie/contract/internal';
import { booleanFromText } from './boolean.js';
import type { Entry, Section } from './corosync-conf.js';
import type { SectionSchema } from './configuration.js';
import { integerFromText } from './integer.js';
import type { Problems } from './problems.js';
import { escapePointer, leaveOut } from './pointer.js';
import { compileSchema } from './schema-compiler.js';
import { reportFault, settingPath, tolerateFault } from './schema-problems.js';
import { choicesOf, itemSchema, propertySchema } from './schema-property.js';
import type { HiddenSetting } from './secrets/resolve.js';
import { warnOfSuspiciousValue } from './suspicious-values.js';
import { shown } from './text.js';

/** A section as an object: what its schema says about it holds, or there were problems. */
export interface Interpreted {
  readonly value: Record<string, unknown>;
  /** Line of every setting and section, by JSON pointer (`/interface/0/mcastport`); '' is the section itself. */
  readonly lines: ReadonlyMap<string, number>;
  /** The users that it names, where the schema says `x-account`. */
  readonly users: readonly NamedUser[];
}

export interface NamedUser {
  readonly user: string;
  readonly line: number;
}

/**
 * Reads sections of one name (corosync merges those that come twice) as their schema wants them: text becomes an
 * integer or a boolean where the schema has one, a repeated section or setting an array where
 * the schema has one. Defaults are filled in. Everything the schema refuses is a problem with its line.
 * @param shared is it a section that corosync has too? What it runs with there is no more than a warning.
 * @param hidden the settings whose values no message may show, by their lines
 */
export function interpret(
  name: string,
  sections: readonly Section[],
  schema: SectionSchema,
  problems: Problems,
  shared: boolean,
  hidden: ReadonlyMap<number, HiddenSetting> = new Map(),
): Interpreted {
  const reader = new Reader(name, schema, problems, shared, hidden);
  const value: Record<string, unknown> = {};
  for (const section of sections) reader.section(section, value, schema, '');
  const reported = new Set<string>();
  for (const fault of compileSchema(schema)(value)) {
    const about = `${fault.pointer} ${fault.key}`;
    const section = { name, value, lines: reader.lines };
    const setting = hidden.get(reader.lines.get(fault.pointer) ?? 0);
    // A value that could not be read has its problem already.
    const isNew = !reported.has(about) && (setting === undefined || setting.value !== undefined);
    if (isNew && setting !== undefined)
      problems.error(
        'COTERIE_E_CONFIG_VALUE',
        setting.line,
        `${setting.path.join('.')} is invalid; ${fault.wanted}`,
      );
    else if (isNew && !(shared && tolerateFault(section, fault, problems)))
      reportFault(section, fault, problems);
    reported.add(about);
    if (fault.keyword === 'type') leaveOut(value, fault.pointer);
  }
  return { value, lines: reader.lines, users: reader.users };
}

class Reader {
  readonly lines = new Map<string, number>();
  readonly users: NamedUser[] = [];

  constructor(
    private readonly name: string,
    private readonly root: SectionSchema,
    private readonly problems: Problems,
    private readonly shared: boolean,
    private readonly hidden: ReadonlyMap<number, HiddenSetting>,
  ) {}

  section(section: Section, into: Record<string, unknown>, schema: SectionSchema, pointer: string): void {
    if (!this.lines.has(pointer)) this.lines.set(pointer, section.line);
    for (const item of section.items) {
      const property = propertySchema(this.root, schema, item.kind === 'entry' ? item.key : item.name);
      if (item.kind === 'entry') this.entry(item, into, property, pointer);
      else this.child(item, into, property, pointer);
    }
  }

  private entry(item: Entry, into: Record<string, unknown>, schema: SectionSchema, pointer: string): void {
    const path = `${pointer}/${escapePointer(item.key)}`;
    this.remark(path, item.line, schema);
    const hidden = this.hidden.get(item.line);
    if (this.shared && hidden === undefined && isFreeText(schema)) this.findComment(path, item);
    if (hidden === undefined || hidden.isInline)
      warnOfSuspiciousValue(settingPath(this.name, path), item, schema, this.problems);
    if (schema['x-account'] === 'user') this.users.push({ user: item.value, line: item.line });
    if (schema.type === 'array') {
      const list = listAt(into, item.key);
      this.lines.set(path, item.line).set(`${path}/${list.length}`, item.line);
      list.push(fromText(item.value, itemSchema(this.root, schema)));
      return;
    }
    const earlier = this.lines.get(path);
    if (earlier !== undefined) {
      this.problems.warning(
        'COTERIE_W_CONFIG_TWICE',
        item.line,
        `line ${earlier} sets "${item.key}" too; the value in this line counts.`,
      );
    }
    this.lines.set(path, item.line);
    put(into, item.key, fromText(item.value, schema));
  }

  /** Says so where the schema knows of no effect. */
  private remark(path: string, line: number, schema: SectionSchema): void {
    const why = schema['x-unused'];
    if (typeof why !== 'string') return;
    const what = settingPath(this.name, path);
    this.problems.warning('COTERIE_W_CONFIG_IGNORED', line, `"${what}" has no effect: ${why}.`);
  }

  private findComment(path: string, { value, line }: Entry): void {
    const comment = /(?<=^|\s)#.*$/s.exec(value)?.[0];
    if (comment === undefined) return;
    this.problems.warning(
      'COTERIE_W_CONFIG_COMMENT',
      line,
      `${shown(comment)} is part of the value of ${settingPath(this.name, path)}. Write comments on lines of their own.`,
    );
  }

  private child(item: Section, into: Record<string, unknown>, schema: SectionSchema, pointer: string): void {
    const path = `${pointer}/${escapePointer(item.name)}`;
    this.remark(path, item.line, schema);
    if (schema.type === 'array') {
      const list = listAt(into, item.name);
      const element: Record<string, unknown> = {};
      if (!this.lines.has(path)) this.lines.set(path, item.line);
      this.section(item, element, itemSchema(this.root, schema), `${path}/${list.length}`);
      list.push(element);
      return;
    }
    const known = Object.hasOwn(into, item.name) ? into[item.name] : undefined;
    const merged = isObject(known) ? known : {};
    put(into, item.name, merged);
    this.section(item, merged, schema, path);
  }
}

function isFreeText({ type, format }: SectionSchema): boolean {
  return type === 'string' && format === undefined;
}

function fromText(given: string, schema: SectionSchema, isChoice = false): unknown {
  const text = schema['x-caseless'] === true ? given.toLowerCase() : given;
  const read = choicesOf(schema)?.map((choice) => fromText(text, choice, true));
  if (read !== undefined) return read.find((value) => typeof value !== 'string') ?? text;
  if (schema.type === undefined) {
    const values = Array.isArray(schema.enum) ? (schema.enum as unknown[]) : [schema.const];
    return values.find((value) => typeof value === 'number' && String(value) === text) ?? text;
  }
  if (schema.type === 'integer') return integerFromText(text) ?? text;
  if (schema.type === 'number') return /^-?[0-9]+(\.[0-9]+)?$/.test(text) ? Number(text) : text;
  // Among choices, another one may take the other spellings as text.
  if (schema.type === 'boolean' && (!isChoice || /^(yes|no|on|off)$/.test(text)))
    return booleanFromText(text) ?? text;
  return text;
}

function listAt(into: Record<string, unknown>, key: string): unknown[] {
  const known = Object.hasOwn(into, key) ? into[key] : undefined;
  if (Array.isArray(known)) return known;
  const list: unknown[] = [];
  put(into, key, list);
  return list;
}

/** Assigns an own property even for a key like `__proto__`. */
function put(into: Record<string, unknown>, key: string, value: unknown): void {
  Object.defineProperty(into, key, { value, writable: true, enumerable: true, configurable: true });
}
