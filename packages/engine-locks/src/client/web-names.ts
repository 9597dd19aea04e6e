import { createHash } from 'node:crypto';
import { attempt } from '@coterie/sdk';
import { LONGEST_NAME } from '../wire.js';

/** A shared lock that a manager takes and releases to learn that its earlier requests have arrived everywhere. */
export const BARRIER = '-barrier';

/**
 * Any string is a name in Web Locks, but the engine takes 1 to 255 bytes of UTF-8. The others are mapped to names that
 * start with `-`, which the standard reserves: as JSON if that fits, else as a digest.
 */
export class WebNames {
  /** The mapped names in use, for `query`: a digest cannot be decoded. */
  private readonly used = new Map<string, { readonly name: string; count: number }>();

  /** The name for the engine. */
  use(name: string): { readonly name: string } & Disposable {
    const encoded = encode(name);
    const entry = this.used.get(encoded) ?? { name, count: 0 };
    entry.count++;
    this.used.set(encoded, entry);
    return { name: encoded, [Symbol.dispose]: () => void (--entry.count === 0 && this.used.delete(encoded)) };
  }

  decode(encoded: string): string {
    if (!encoded.startsWith('-"')) return this.used.get(encoded)?.name ?? encoded;
    // Other clients may use any name.
    return attempt(() => JSON.parse(encoded.slice(1)) as string) ?? encoded;
  }
}

function encode(name: string): string {
  const fits = (text: string): boolean => Buffer.byteLength(text) <= LONGEST_NAME;
  if (name !== '' && fits(name) && !/\p{Surrogate}/u.test(name)) return name;
  const quoted = `-${JSON.stringify(name)}`;
  return fits(quoted) ? quoted : `-sha256:${createHash('sha256').update(quoted).digest('hex')}`;
}
