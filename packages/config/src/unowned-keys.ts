/*
 * A section that no plugin of this node has may belong to a plugin of other nodes, and may hold its password. The
 * database marks such sections, so that engine-confdb can mask their values for read-only users.
 */
import { value, type DatabaseValue } from '@coterie/contract';
import { LENIENT_SECTIONS } from './compatibility.js';
import type { SectionSchema } from './configuration.js';

/** The prefix of the marks. It is followed by the name of a section, or by a whole key. */
export const UNOWNED = 'runtime.config.unowned.';
/** A mark has only this many characters of the name, so that it is a valid key. */
const NAME_CHARS = 200;
/** The node writes keys below these names itself, which readers need. So only the keys of the file are marked there. */
const NODE_PREFIXES = ['config', 'internal_configuration', 'runtime', 'stats'];

/** Returns the keys of a file, after the marks: a tracker must not see a value before its mark is set. */
export function withUnownedMarks(
  keys: ReadonlyMap<string, DatabaseValue>,
  schemas: ReadonlyMap<string, SectionSchema>,
): Map<string, DatabaseValue> {
  const marks = new Map<string, DatabaseValue>();
  for (const key of keys.keys()) {
    const [section = ''] = key.split('.', 1);
    if (schemas.has(section) || LENIENT_SECTIONS.has(section)) continue;
    marks.set(UNOWNED + (NODE_PREFIXES.includes(section) ? key : section).slice(0, NAME_CHARS), value.u8(1));
  }
  return new Map([...marks, ...keys]);
}
