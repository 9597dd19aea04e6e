/* The parts of a value are the objects within it, including the value itself. All values here are checked plain data. */
import { types } from 'node:util';
import { isContainer } from '../wire/leaf.js';
import { inProgramRealm, prototypeOf } from '../wire/prototype.js';
import { copyOf } from '../wire/values.js';

/** What one part contains directly. The keys and values of an object or a `Map` alternate. */
export type Content = readonly unknown[];

/** Lists the parts of a value, in an order that serialising preserves. */
export function partsOf(value: unknown, parts: object[] = []): object[] {
  if (typeof value !== 'object' || value === null) return parts;
  parts.push(value);
  if (!isContainer(value)) return parts;
  for (const part of Symbol.iterator in value ? (value as Iterable<unknown>) : Object.values(value))
    partsOf(part, parts);
  return parts;
}

export function contentOf(part: object): Content {
  if (Array.isArray(part) || types.isSet(part)) return [...(part as Iterable<unknown>)];
  if (types.isDate(part)) return [part.getTime()];
  if (types.isUint8Array(part)) return [Buffer.from(part).toString('latin1')];
  const content: unknown[] = [];
  for (const [key, value] of types.isMap(part) ? part : Object.entries(part)) content.push(key, value);
  return content;
}

export function isSameContent(a: Content, b: Content): boolean {
  return a.length === b.length && a.every((item, at) => Object.is(item, b[at]));
}

/** Returns a new object of the same kind as `part`, which has the given content. */
export function copyWith(part: object, content: Content): object {
  if (!isContainer(part)) return inProgramRealm(copyOf(part) as object);
  const kind = prototypeOf(part) as { constructor: new () => object } | null;
  const copy = inProgramRealm(kind === null ? (Object.create(null) as object) : new kind.constructor());
  fill(copy, content);
  return copy;
}

/** Replaces the content of a part. It leaves read-only fields as they are. */
export function fill(part: object, content: Content): void {
  const old = contentOf(part);
  if (isSameContent(old, content)) return;
  if (Array.isArray(part)) {
    Reflect.set(part, 'length', content.length);
    content.forEach((item, at) => Reflect.set(part, at, item));
  } else if (types.isDate(part)) part.setTime(content[0] as number);
  else if (types.isUint8Array(part)) part.set(Buffer.from(content[0] as string, 'latin1'));
  else if (types.isSet(part)) {
    part.clear();
    for (const item of content) part.add(item);
  } else if (types.isMap(part)) {
    part.clear();
    for (let at = 0; at < content.length; at += 2) part.set(content[at], content[at + 1]);
  } else {
    // Deleting makes an object slow, so only the fields that are out of order are deleted.
    let same = 0;
    while (same < old.length && old[same] === content[same]) same += 2;
    for (let at = same; at < old.length; at += 2) Reflect.deleteProperty(part, old[at] as string);
    for (let at = 0; at < content.length; at += 2) Reflect.set(part, content[at] as string, content[at + 1]);
  }
}
