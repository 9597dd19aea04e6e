import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Sdk from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import { Prng } from '@coterie/testkit';
import { clubOf, collect, FORBIDDEN, refuseBanned } from '../club.js';
import { started } from '../defined-engines.js';
import { strike } from './strike.js';

const ROUNDS = 12;

describe('A guard in a ring with the previous release', function () {
  this.timeout(900_000);
  const club = clubOf(refuseBanned);
  let unguarded: typeof club;
  before(async () => {
    const path = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    unguarded = clubOf(undefined, (await import(pathToFileURL(path).href)) as typeof Sdk);
  });

  for (const seed of [1, 2, 3])
    it(`lets no user see what was written from their ban on, under faults, seed ${seed}`, async () => {
      const random = new Prng(seed);
      const c = await started((id) => [id === 3 ? unguarded : club], { seed });
      const clients = c.ids.map((id) => c.use(club, id, { timeout: 600_000 }));
      // The user with the number n is banned in round n, by the command that writes the text n.
      const users = Array.from({ length: ROUNDS + 1 }, (_, at) => {
        const user = clients[at % 2]!.withOptions({ auth: { id: `${at}` } });
        return { user, seen: [collect(user.events('said')), collect(user.read.watch())] };
      });
      const operators: Promise<unknown>[] = [];
      await c.run(500);
      for (let round = 0; round < ROUNDS; round++) {
        const admin = random.pick(clients).withOptions({ idempotencyKey: `${round}` });
        const banned = admin.ban(`${round}`, true, `${round}`);
        operators.push(clients[round % 2]!.withOptions({ operator: `operator-${round}` }).operator());
        await c.run(random.below(5));
        strike(c, random, true);
        await c.run(random.below(2000));
        c.heal();
        c.network.calm();
        await banned;
        await assert.rejects(users[round]!.user.write('late'), { code: FORBIDDEN });
      }
      await c.settled();
      await c.run(5000);
      await clients[2]!.write(`${ROUNDS}`);
      await c.run(1000);
      for (const [at, { seen }] of users.entries())
        for (const values of seen) {
          assert.equal(values.pop(), at === ROUNDS ? `${ROUNDS}` : FORBIDDEN);
          assert.deepEqual(
            values.filter((text) => Number(text) >= at),
            [],
          );
        }
      assert.deepEqual(
        await Promise.all(operators),
        operators.map((_, round) => `operator-${round}`),
      );
    });

  it('does not apply on a node whose code lacks it, and that node refuses a listener who expects it', async () => {
    const c = await started((id) => [id === 3 ? unguarded : club]);
    await c.use(club, 3).ban('eve');
    const eve = c.use(club, 3).withOptions({ auth: { id: 'eve' } });
    const heard = collect(eve.events('said'));
    assert.equal(await eve.write('text'), 'text');
    await c.run(500);
    assert.deepEqual(heard, [FORBIDDEN]);
  });
});
