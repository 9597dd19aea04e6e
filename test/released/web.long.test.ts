import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { join as joinCluster, type Member } from '@coterie/member';
import { restore } from '@coterie/store-leveldb';
import { freeUdpPort, temporaryFolder } from '@coterie/test-support';
import { pinsOf, releases } from '@coterie/test-support/projects/releases';
import { web } from '@coterie/web';
import { KeyvStore } from '@coterie/web/keyv';
import { RateLimitStore } from '@coterie/web/rate-limit';
import { SessionStore } from '@coterie/web/session';
import { readArchive, writeFolder } from './pinning/archive.js';
import { HOUR, MEMBER, setClock, WRITTEN_AT } from './pinning/engines.js';
import { CACHED, LIMITER, SESSION } from './pinning/web-data.js';

/** The last release whose full limiter wrote shared counters, and the first with a pin of the engine. */
const FIRST = releases.findIndex(({ name }) => name === '0.1.8');

for (const release of releases.slice(FIRST))
  describe(`What the web adapters of release ${release.name} stored`, function () {
    this.timeout(480_000);
    let folder: string;
    let member: Member;
    let counts: Readonly<Record<string, number>>;
    let resetClock: () => void;

    before(async () => {
      const files = readArchive(join(pinsOf(release), 'web.gz'));
      counts = JSON.parse(files['counts']!) as typeof counts;
      folder = temporaryFolder('coterie-pinned-');
      writeFolder(folder, files);
      const stateDir = join(folder, 'restored');
      await restore(join(folder, 'backup'), stateDir);
      resetClock = setClock(WRITTEN_AT + HOUR);
      const members = [`127.0.0.1:${await freeUdpPort()}`];
      member = await joinCluster({
        ...MEMBER,
        members,
        folder: stateDir,
        engines: [web],
        log: () => undefined,
      });
    });
    after(async () => {
      await member.close();
      resetClock();
      rmSync(folder, { recursive: true });
    });

    it('has its session and its cache entry', async () => {
      const sessions = new SessionStore(member);
      const session = (await sessions.get('ann')) as unknown as typeof SESSION;
      assert.equal(session.user, SESSION.user);
      assert.equal(await new KeyvStore(member).get(CACHED.key), CACHED.value);
    });

    it('has the counts of a full limiter, from which further hits continue', async () => {
      const limiter = new RateLimitStore(member, { exact: true, prefix: '' });
      limiter.init(LIMITER);
      const found: Record<string, number | undefined> = {};
      for (const key of Object.keys(counts)) found[key] = (await limiter.get(key))?.totalHits;
      assert.deepEqual(found, counts);
      for (const key of Object.keys(counts).filter((_, i) => i % 10 === 0))
        assert.equal((await limiter.increment(key)).totalHits, counts[key]! + 1, key);
    });
  });
