import { ValueType } from '@coterie/contract';
import type { SectionSchema } from './configuration.js';

/**
 * Schemas of sections are JSON Schema 2020-12. Beyond the standard they know:
 * - `x-icmap`: the value type under which the database holds the setting (`uint32`, ...); without it, a string
 *   with the text of the file, as corosync holds the keys it does not parse;
 * - `x-unit`: the unit, for the documentation;
 * - `x-unused`: the setting is known and has no effect; why, for a warning;
 * - `x-otherwise`: what corosync takes any value for that is none of the `enum`;
 * - `x-secret`: only the plugin gets the value, and diagnostics are redacted;
 * - `x-caseless`: capital letters count as small ones;
 * - `x-account: user`: the name or number of a user, whom this machine must have;
 * - `x-syntax`: `path`, `command` or `variable`, for warnings of comments and quotes. An array with `variable` has items
 *   `NAME=value`: the database hides their values, and its `_file` has one a line;
 * - `x-warn-below`: fewer milliseconds were probably meant as seconds;
 * - `format: host`: an IP address or a host name;
 * - `format: endpoint`: the same with a port.
 */
export const icmapTypes = Object.keys(ValueType).filter((name) => /^u?int/.test(name));

interface Extra {
  readonly default?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly 'x-unit'?: 'ms';
}

const largest = { uint8: 0xff, uint16: 0xffff, uint32: 0xffff_ffff } as const;

export function whole(type: keyof typeof largest, description: string, extra: Extra = {}): SectionSchema {
  return { type: 'integer', minimum: 0, maximum: largest[type], ...extra, description, 'x-icmap': type };
}

/** A whole number, or a word for a value that is found at the start. */
export function wholeOr(word: string, number: SectionSchema): SectionSchema {
  const { description, 'x-icmap': type, ...bounds } = number;
  return { anyOf: [bounds, { const: word }], description, 'x-icmap': type };
}

/** Milliseconds. 0 means the default, which follows from other settings if `default` is absent. */
export function milliseconds(description: string, extra: Extra = {}): SectionSchema {
  return whole('uint32', description, { 'x-unit': 'ms', ...extra });
}

/** A u64. JSON numbers cannot hold it exactly, so it stays text. */
export function whole64(description: string): SectionSchema {
  return { type: 'string', pattern: '^[+]?[0-9]{1,20}$', description, 'x-icmap': 'uint64' };
}

export function text(description: string): SectionSchema {
  return { type: 'string', description };
}

/** A name that becomes part of a database key. */
export function name(description: string): SectionSchema {
  return { type: 'string', pattern: '^[A-Za-z0-9_.-]{1,60}$', description };
}

/** The address of a node: an IP address or a host name. */
export function host(description: string): SectionSchema {
  return { type: 'string', format: 'host', description };
}

/** A setting without any effect. @param why the reason, such as `it was for corosync 2` */
export function unused(schema: SectionSchema, why: string): SectionSchema {
  return { ...schema, description: `${schema['description']} This setting has no effect.`, 'x-unused': why };
}

/** A switch for which corosync recognises only one word. Any other text selects the opposite. */
export function toggle(
  values: readonly [string, string],
  otherwise: string,
  description: string,
): SectionSchema {
  return { ...choice(values, description), 'x-otherwise': otherwise };
}

export function choice(values: readonly string[], description: string, fallback?: string): SectionSchema {
  return { enum: values, description, ...(fallback === undefined ? {} : { default: fallback }) };
}

export function section(
  properties: Readonly<Record<string, SectionSchema>>,
  extra: Readonly<Record<string, unknown>> = {},
): SectionSchema {
  return { type: 'object', properties, ...extra };
}

/** A section or setting that may come several times. */
export function several(items: SectionSchema, extra: Readonly<Record<string, unknown>> = {}): SectionSchema {
  return { type: 'array', items, ...extra };
}
