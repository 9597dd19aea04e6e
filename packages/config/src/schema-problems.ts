import { ValueType } from '@coterie/contract';
import { integerRange, isObject } from '@coterie/contract/internal';
import { LENIENT_SECTIONS } from './compatibility.js';
import { didYouMean } from './did-you-mean.js';
import { escapePointer, leaveOut, replaceAt, unescapePointer } from './pointer.js';
import type { Problems } from './problems.js';
import type { SchemaFault } from './schema-compiler.js';
import { shown } from './text.js';

/** A section whose schema has found faults. */
export interface FaultySection {
  readonly name: string;
  readonly value: Record<string, unknown>;
  /** By JSON pointer. */
  readonly lines: ReadonlyMap<string, number>;
}

/** Words for what a schema found, with the line at fault. */
export function reportFault({ name, lines }: FaultySection, fault: SchemaFault, problems: Problems): void {
  const line = lines.get(fault.pointer) ?? lines.get('') ?? 0;
  const path = settingPath(name, fault.pointer);
  switch (fault.keyword) {
    case 'additionalProperties':
    case 'unevaluatedProperties': {
      const at = lines.get(`${fault.pointer}/${escapePointer(fault.key)}`) ?? line;
      const hint = didYouMean(fault.key, fault.known);
      problems.error('COTERIE_E_CONFIG_UNKNOWN_KEY', at, `${path} has no setting "${fault.key}".${hint}`);
      return;
    }
    case 'required':
      problems.error('COTERIE_E_CONFIG_MISSING', line, `${path} has no "${fault.key}", which is required.`);
      return;
    default: {
      const isCommented = typeof fault.data === 'string' && /\s#/.test(fault.data);
      const hint = isCommented ? ' Write the comment on a line of its own.' : '';
      problems.error(
        'COTERIE_E_CONFIG_VALUE',
        line,
        `${path} is ${rendered(fault.data)}; ${fault.wanted}${hint}`,
      );
    }
  }
}

/**
 * Warns of a fault that corosync tolerates, and uses the value as corosync does. Returns false if corosync refuses it
 * too.
 */
export function tolerateFault(section: FaultySection, fault: SchemaFault, problems: Problems): boolean {
  const { name, value, lines } = section;
  const { keyword, pointer, key, otherwise, data } = fault;
  const path = settingPath(name, pointer);
  const warn = (what: string): void =>
    problems.warning('COTERIE_W_CONFIG_VALUE', lines.get(pointer) ?? 0, `${path} is ${what}`);
  if (keyword === 'additionalProperties' && !fault.isClosed) {
    const at = `${pointer}/${escapePointer(key)}`;
    const hint = didYouMean(key, fault.known);
    problems.warning(
      'COTERIE_W_CONFIG_UNOWNED',
      lines.get(at) ?? 0,
      `${path} has no setting ${shown(key)}, so this line has no effect.${hint}`,
    );
    leaveOut(value, at);
    return true;
  }
  if (LENIENT_SECTIONS.has(name) && isKept(fault)) {
    // Among the numbers only switches have an enum.
    const meaning = keyword === 'enum' && typeof data === 'number' ? ' Any number but 0 counts as 1.' : '';
    warn(`${rendered(data)}; ${fault.wanted}${meaning}`);
    return true;
  }
  if (keyword !== 'enum' || otherwise === undefined || typeof data !== 'string') return false;
  warn(`${shown(data)}, which counts as ${String(otherwise)}; ${fault.wanted}`);
  replaceAt(value, pointer, otherwise);
  return true;
}

/** True for any text, and for numbers that fit their type. */
function isKept({ data, type }: SchemaFault): boolean {
  if (type === undefined) return typeof data !== 'object';
  const range = integerRange(ValueType[type as keyof typeof ValueType]);
  return typeof data === 'number' && range !== undefined && data >= range.min && data <= range.max;
}

/** `totem.interface.mcastport` for `/interface/0/mcastport`. */
export function settingPath(name: string, pointer: string): string {
  const parts = pointer
    .split('/')
    .slice(1)
    .filter((part) => !/^[0-9]+$/.test(part));
  return [name, ...parts.map(unescapePointer)].join('.');
}

function rendered(data: unknown): string {
  if (typeof data === 'string') return shown(data);
  if (Array.isArray(data)) return `there ${data.length} times`;
  return isObject(data) ? 'a section' : String(data);
}
