import { createHash } from 'node:crypto';
import type { Build } from './build.js';

/** What members of different releases must agree on, byte for byte, to share the tables of an engine. */
export interface Formats {
  /** The first character of each kind of key. */
  readonly prefixes: Readonly<Record<string, string>>;
  /** After each phase of fixed writes: the number of pages and log entries, and a digest of every entry that was ever written. */
  readonly pages: readonly string[];
}

type Keyspace = typeof import('../../../packages/define/dist/storage/keyspace.js');
type Keys = typeof import('../../../packages/define/dist/storage/keys.js');
type Paged = typeof import('../../../packages/define/dist/storage/paged-store.js');

export async function formatsOf(build: Build): Promise<Formats> {
  const storage = build.ofDefine('storage');
  const { Prefix, writeLine } = await build.load<Keyspace>(`${storage}/keyspace.js`);
  const { encodeKey } = await build.load<Keys>(`${storage}/keys.js`);
  const { PagedStore } = await build.load<Paged>(`${storage}/paged-store.js`);
  const store = new PagedStore();
  const hash = createHash('sha256');
  store.changed = (key, entry) => void hash.update(JSON.stringify([key, entry?.toString()]));
  // Not the testkit's generator: the pins have digests of exactly these writes.
  let state = 1;
  const below = (limit: number): number => (state = (state * 48_271) % 0x7fffffff) % limit;
  const key = (n: number): string =>
    encodeKey([`é\t${n}😀`, n - 99.5, new Date(n), [n % 2 === 0, n, 'x']][n % 4]);
  const put = (n: number, size: number): string => writeLine(key(n), 'v'.repeat(size));
  const remove = (n: number): string => writeLine(key(n), undefined);
  const phases: Record<string, readonly [count: number, writes: (i: number) => string[]]> = {
    ascending: [1500, (i) => [put(i, 1 + below(80))]],
    random: [1500, () => Array.from({ length: 1 + below(6) }, () => put(below(6000), below(300)))],
    long: [200, () => [put(below(6000), 1000 + below(9000))]],
    bulk: [6, () => Array.from({ length: 400 }, () => put(below(6000), below(100)))],
    deletions: [1500, () => Array.from({ length: 10 }, () => remove(below(6000)))],
    burst: [1, () => Array.from({ length: 400 }, () => put(below(6000), 600))],
  };
  const pages = Object.entries(phases).map(([phase, [count, writes]]) => {
    for (let i = 0; i < count; i++) store.apply(writes(i));
    return `${phase}: ${store.entries().length} entries, ${hash.copy().digest('hex').slice(0, 32)}`;
  });
  return { prefixes: Prefix, pages };
}
