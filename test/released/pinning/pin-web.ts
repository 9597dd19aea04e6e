/**
 * `pin-web.js NAME [CHECKOUT]` records what the web adapters of a built checkout, by default this one, store: a session,
 * a cache entry, and the counts of a rate limiter whose budget is full. `web.gz` contains a backup, and the
 * release's own count of every tenth key. `npm version` runs this program.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type * as Define from '@coterie/sdk/define';
import { freeUdpPort, ROOT, temporaryFolder, until } from '@coterie/test-support';
import { pinsOf } from '@coterie/test-support/projects/releases';
import { refuseTracesOfMachine, writeArchive } from './archive.js';
import { Build } from './build.js';
import { MEMBER, setClock, WRITTEN_AT } from './engines.js';
import { CACHED, LIFETIME, LIMITER, SESSION } from './web-data.js';

type Spec = typeof import('../../../packages/web/dist/engine/spec.js');

/** The limiter gets a tenth of this, so about a thousand keys fill its budget. */
const MAX_BYTES = 1_500_000;
/** So many keys follow that some of them find no slot, and share counters. */
const FURTHER_KEYS = 2000;

const [name, checkout = ROOT] = process.argv.slice(2) as [string, string?];
const file = join(pinsOf({ name }), 'web.gz');
if (existsSync(file)) throw new Error(`${name} is pinned already`);
const build = new Build(resolve(checkout));
const { defineEngine } = await build.load<typeof Define>('sdk/dist/define/index.js');
const { join: joinCluster } = await build.load<typeof import('@coterie/member')>('member/dist/index.js');
const { spec } = await build.load<Spec>('web/dist/engine/spec.js');
const { SessionStore } = await build.load<typeof import('@coterie/web/session')>('web/dist/session.js');
const { KeyvStore } = await build.load<typeof import('@coterie/web/keyv')>('web/dist/keyv.js');
const { RateLimitStore } =
  await build.load<typeof import('@coterie/web/rate-limit')>('web/dist/rate-limit.js');
const { backup } = await build.load<typeof import('@coterie/store-leveldb/client')>(
  'store-leveldb/dist/client.js',
);

setClock(WRITTEN_AT);
const folder = temporaryFolder('coterie-pin-');
let isFull = false;
const member = await joinCluster({
  ...MEMBER,
  members: [`127.0.0.1:${await freeUdpPort()}`],
  folder: join(folder, 'member'),
  engines: [defineEngine({ ...spec, durable: true, maxBytes: MAX_BYTES })],
  log: (_level, line) => void (isFull ||= /budget of the rate limits is full/.test(line)),
});

const sessions = new SessionStore(member);
await promisify((done: (error?: unknown) => void) => sessions.set('ann', SESSION as never, done))();
assert.equal(await new KeyvStore(member).set(CACHED.key, CACHED.value, LIFETIME), true);

const limiter = new RateLimitStore(member, { exact: true, prefix: '' });
limiter.init(LIMITER);
const keys: string[] = [];
const hitNewKey = async (): Promise<boolean> => {
  const key = `key ${keys.length}`;
  for (let hits = keys.push(key) % 3; hits >= 0; hits--) await limiter.increment(key);
  return isFull;
};
await until(hitNewKey, 'a full limiter', 120_000);
for (let i = 0; i < FURTHER_KEYS; i++) await hitNewKey();
const counts: Record<string, number> = {};
for (const key of keys.filter((_, i) => i % 10 === 0)) counts[key] = (await limiter.get(key))!.totalHits;
await backup(join(folder, 'backup'), member);
await member.close();

const files = { backup: readFileSync(join(folder, 'backup'), 'latin1'), counts: JSON.stringify(counts) };
refuseTracesOfMachine(files, build.root);
writeArchive(file, files);
process.exit();
