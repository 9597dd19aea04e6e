import { ValueType, value, type DatabaseValue } from '@coterie/contract';
import { integerRange } from '@coterie/contract/internal';
import { booleanFromText } from './boolean.js';
import type { Host, SectionSchema } from './configuration.js';
import { sectionsOf, valueOf, type Entry, type Section } from './corosync-conf.js';
import type { Problems } from './problems.js';
import { choicesOf, itemSchema, propertySchema } from './schema-property.js';
import { shown } from './text.js';

/** All members have the same values below this key, whatever the file of one of them says. */
const SHARED = 'cluster.';
/** The database does not have the shared key: programs could read it there. */
const SECRET = 'totem.key';
const ALL_SHARE = `the nodes share the keys that begin with "${SHARED}". Set them while the cluster runs.`;
/** The sections that name users and groups, and where the database has their numbers. */
const accessLists: ReadonlyMap<string, string> = new Map([
  ['uidgid', 'uidgid.config'],
  ['readers', 'readers'],
]);

/**
 * The settings of the file with the keys and types that corosync's parser gives them (main_config_parser_cb in
 * coroparse.c). The types come from `x-icmap` in the schemas. A setting without a type is stored as text.
 */
export function databaseKeys(
  root: Section,
  schemas: ReadonlyMap<string, SectionSchema>,
  problems: Problems,
): Map<string, DatabaseValue> {
  const writer = new KeyWriter(problems);
  for (const item of root.items) {
    if (item.kind === 'entry') writer.entry('', item, {});
    else if (!accessLists.has(item.name)) writer.topLevel(item, schemas.get(item.name) ?? {});
  }
  return writer.keys;
}

/**
 * The keys for the users and groups in `uidgid` and `readers`, and for the engines that each of the readers may read.
 * The schema checks the other settings there.
 */
export function accessKeys(root: Section, host: Host, problems: Problems): Map<string, DatabaseValue> {
  const keys = new Map<string, DatabaseValue>();
  const items = [...accessLists].flatMap(([name, list]) =>
    sectionsOf(root, name).flatMap((section) => {
      const engines = name === 'readers' ? enginesOf(section, problems) : [];
      const lists = [list, ...engines.map((engine) => `${list}.engines.${engine}`)];
      return section.items.map((item) => ({ item, lists }));
    }),
  );
  for (const { item, lists } of items) {
    if (item.kind === 'section' || (item.key !== 'uid' && item.key !== 'gid')) continue;
    const named = item.key === 'uid' ? host.users : host.groups;
    const id = accountNumber(item.value) ?? named?.get(item.value);
    if (id !== undefined && id <= 0xffff_ffff) {
      for (const list of lists) keys.set(`${list}.${item.key}.${id}`, value.u8(1));
    } else {
      const what = item.key === 'uid' ? 'user' : 'group';
      problems.error('COTERIE_E_CONFIG_ACCOUNT', item.line, `this host has no ${what} ${shown(item.value)}.`);
    }
  }
  return keys;
}

/** The engines that a `readers` section opens to its own users and groups, but not to those of other sections. */
function enginesOf({ items }: Section, problems: Problems): string[] {
  const entries = items.filter((item) => item.kind === 'entry');
  const hasReaders = entries.some(({ key }) => key === 'uid' || key === 'gid');
  return entries.flatMap(({ key, value: text, line }) => {
    if (key !== 'engines') return [];
    if (!hasReaders)
      problems.error(
        'COTERIE_E_CONFIG_MISSING',
        line,
        'readers.engines needs a uid or a gid in the same section.',
      );
    const names = text.match(/[^\s,]+/g) ?? [];
    const wrong = names.find((name) => !/^[a-z][a-z0-9-]{1,39}$/.test(name));
    if (wrong !== undefined)
      problems.error(
        'COTERIE_E_CONFIG_VALUE',
        line,
        `${shown(wrong)} is not the name of an engine. List each engine by its name, in lower case.`,
      );
    return names;
  });
}

/** Returns undefined if the text is the name of a user or group. */
export function accountNumber(text: string): number | undefined {
  return /^[0-9]{1,10}$/.test(text) ? Number(text) : undefined;
}

class KeyWriter {
  readonly keys = new Map<string, DatabaseValue>();
  private nodes = 0;

  private root: SectionSchema = {};

  constructor(private readonly problems: Problems) {}

  topLevel(section: Section, schema: SectionSchema): void {
    this.root = schema;
    this.section('', section, schema, '');
  }

  /**
   * @param outer path of the surrounding section, as the database spells it
   * @param path the same, as the file spells it
   */
  private section(outer: string, section: Section, schema: SectionSchema, path: string): void {
    const here = path === '' ? section.name : `${path}.${section.name}`;
    const own = schema.type === 'array' ? itemSchema(this.root, schema) : schema;
    const prefix = this.prefix(outer, section, here);
    let members = 0;
    for (const item of section.items) {
      const property = propertySchema(this.root, own, item.kind === 'entry' ? item.key : item.name);
      if (item.kind === 'entry') {
        if (!isPartOfPath(here, item, section)) this.entry(prefix, item, property);
      } else if (here === 'totem.interface' && item.name === 'member') {
        const address = valueOf([item], 'memberaddr');
        if (address !== undefined) this.keys.set(`${prefix}.member.${members++}`, value.string(address));
      } else {
        this.section(prefix, item, property, here);
      }
    }
  }

  entry(prefix: string, { key, value: text, line }: Entry, schema: SectionSchema): void {
    const path = prefix === '' ? key : `${prefix}.${key}`;
    if (path.length < 3 || path.length > 255) {
      this.problems.error(
        'COTERIE_E_CONFIG_SYNTAX',
        line,
        `${shown(path)} has ${path.length} characters; a key has 3 to 255.`,
      );
      return;
    }
    if (path === SECRET) return;
    if (path.startsWith(SHARED)) {
      this.problems.warning('COTERIE_W_CONFIG_IGNORED', line, `${shown(path)} has no effect: ${ALL_SHARE}`);
      return;
    }
    const name = typeof schema['x-icmap'] === 'string' ? schema['x-icmap'] : 'string';
    // The schema accepts this word instead of a number.
    const word = choicesOf(schema) === undefined ? undefined : value.string(text);
    const typed = typedValue(name as keyof typeof ValueType, text) ?? word;
    if (typed !== undefined) this.keys.set(path, typed);
    else
      this.problems.error('COTERIE_E_CONFIG_VALUE', line, `${path} is ${shown(text)}; it must be a ${name}.`);
  }

  private prefix(outer: string, section: Section, path: string): string {
    switch (path) {
      case 'totem.interface':
        return `totem.interface.${Number(valueOf([section], 'linknumber') ?? 0) || 0}`;
      case 'nodelist.node':
        return `nodelist.node.${this.nodes++}`;
      case 'logging.logger_subsys':
        return `logging.logger_subsys.${valueOf([section], 'subsys') ?? ''}`;
      case 'logging.logging_daemon':
        return loggingDaemonPrefix(valueOf([section], 'name') ?? '', valueOf([section], 'subsys'));
      case 'sam.process':
        return `sam.process.${valueOf([section], 'name') ?? ''}`;
      default:
        return outer === '' ? section.name : `${outer}.${section.name}`;
    }
  }
}

function loggingDaemonPrefix(name: string, subsystem: string | undefined): string {
  if (name === 'corosync') return subsystem === undefined ? 'logging' : `logging.logger_subsys.${subsystem}`;
  const prefix = `logging.logging_daemon.${name}`;
  return subsystem === undefined ? prefix : `${prefix}.${subsystem}`;
}

/** True for a setting that only decides under which path the others of the section are stored. */
function isPartOfPath(path: string, { key }: Entry, section: Section): boolean {
  if (path === 'totem.interface') return key === 'linknumber';
  return path === 'logging.logging_daemon' && key === 'name' && valueOf([section], 'name') === 'corosync';
}

/** The text as a value of an icmap type. Returns undefined if it does not fit. */
function typedValue(name: keyof typeof ValueType, text: string): DatabaseValue | undefined {
  const type = ValueType[name];
  const range = integerRange(type);
  if (range === undefined) return value.string(text);
  const wide = type === ValueType.int64 || type === ValueType.uint64;
  if (!/^[+-]?[0-9]{1,20}$/.test(text)) {
    // The database stores a yes/no setting of a plugin's schema as a number.
    const bit = booleanFromText(text);
    return bit === undefined || wide ? undefined : ({ type, value: Number(bit) } as DatabaseValue);
  }
  const integer = BigInt(text.replace(/^\+/, ''));
  if (integer < range.min || integer > range.max) return undefined;
  return { type, value: wide ? integer : Number(integer) } as DatabaseValue;
}
