import assert from 'node:assert/strict';
import { remote } from '@coterie/http/client';
import { CoterieError } from '@coterie/sdk';
import { use, type EngineClient, type EngineDescription } from '@coterie/sdk/define';
import { until } from '@coterie/test-support';
import { notes } from './notes.js';
import { FULL, Site, counter } from './site.js';

for (const kind of ['use', 'remote'] as const)
  describe(`the contract of clients, for ${kind}`, function () {
    this.timeout(60_000);
    let site: Site;
    let urls: string[];
    let client: EngineClient<typeof counter>;
    let book: EngineClient<typeof notes>;
    const connect = <D extends EngineDescription>(engine: D): EngineClient<D> =>
      kind === 'use' ? use(engine, site.members[0]) : remote<D>({ engine: engine.name, urls, token: FULL });
    const as = (id: string, ...teams: string[]): typeof book => book.withOptions({ auth: { id, teams } });
    const fails = (call: Promise<unknown>, code: string, fields: object = {}): Promise<void> =>
      assert.rejects(
        call.catch((error: unknown) =>
          Promise.reject(error instanceof CoterieError ? error : new Error('no brand')),
        ),
        { code: `COTERIE_E_${code}`, ...fields },
      );
    const unchanged = { mayHaveTakenEffect: false };

    before(async () => {
      site = await Site.start(1);
      urls = [await site.serve(site.members[0]!.http({ engines: [counter, notes], tokens: { full: FULL } }))];
    });
    beforeEach(() => void ([client, book] = [connect(counter), connect(notes)]));
    afterEach(() => Promise.all([client.close(), book.close()]));
    after(() => site.close());

    it('fails with a CoterieError of the same code', async () => {
      await fails(client.refuse({ left: 2n }), 'CALL_FAILED', { message: 'refused', left: 2n, ...unchanged });
      await fails(client.add('a', 0), 'CALL_INVALID', unchanged);
      for (const name of ['unknown', 'reset']) await fails(client.call(name), 'CALL_INVALID', unchanged);
      for (const value of [() => 1, 'x'.repeat(1_100_000)])
        await fails(client.echo(value), 'CALL_INVALID', unchanged);
      await fails(client.withOptions({ signal: AbortSignal.abort() }).echo(1), 'CALL_ABORTED', unchanged);
      await client.close();
      await fails(client.echo(1), 'CLIENT_CLOSED', unchanged);
      assert.throws(() => client.sum.watch('a'), { code: 'COTERIE_E_CLIENT_CLOSED' });
    });

    if (kind === 'remote')
      it('is served the dates of `coterie export` too', async () => {
        const type = 'application/vnd.coterie+json';
        const response = await fetch(`${urls[0]}/${counter.name}/echo`, {
          method: 'POST',
          headers: { authorization: `Bearer ${FULL}`, 'content-type': type, accept: type },
          body: '[{"$":"Date","v":"1970-01-01T00:00:01.000Z"}]',
        });
        assert.equal(await response.text(), '{"$":"Date","v":"1000"}');
      });

    it('takes the same options', async () => {
      assert.equal(await client.withOptions({ inline: true, linearizable: true }).sum('none'), 0);
      assert.throws(() => client.withOptions({ timout: 1 } as never), TypeError);
      assert.throws(() => client.withOptions({ timeout: 0 }), RangeError);
      for (const auth of [undefined, {}, { id: 7 }])
        assert.throws(() => book.withOptions({ auth } as never), TypeError);
    });

    it('runs a call with a key once, in any script and with its fields in any order', async () => {
      for (const [at, idempotencyKey] of ['müller-7', ' "😀" ', 'plain'].entries())
        for (const _ of [1, 2])
          assert.equal(await client.withOptions({ idempotencyKey }).add('keyed', 1), at + 1);
      await fails(client.withOptions({ idempotencyKey: '' }).echo(1), 'CALL_INVALID');
      const [ab, ba] = [
        { a: 1, b: [{ c: 1, d: 2n }] },
        { b: [{ d: 2n, c: 1 }], a: 1 },
      ];
      for (const [at, order] of [
        [ab, ba],
        [ba, ab],
      ].entries()) {
        const keyed = client.withOptions({ idempotencyKey: `order ${at}` });
        for (const value of order)
          assert.deepEqual(Object.keys((await keyed.echo(value)) as object), Object.keys(order[0]!));
        await fails(keyed.echo({ ...ba, a: 2 }), 'CALL_INVALID');
      }
    });

    it('refuses a key after its expiry', async () => {
      const late = client.withOptions({ idempotencyKey: 'late', idempotencyExpires: 1 });
      await fails(late.echo(1), 'CALL_INVALID', { message: 'the idempotency key has expired' });
    });

    it('migrates, and returns large answers, also with a key', async () => {
      assert.equal(await client.migrate(), 'done');
      const large = 'x'.repeat(600_000);
      for (const each of [client, client.withOptions({ idempotencyKey: 'large' })])
        assert.ok((await each.echo(large)) === large);
    });

    it('hears the events of later calls, and tells a listener why it is refused', async () => {
      const heard: unknown[] = [];
      client.on('added', (key) => heard.push(key));
      await client.add('heard', 1);
      await until(() => heard.length > 0);
      const refusal = new Promise((_, reject) => client.on('unknown' as never, () => undefined, reject));
      await assert.rejects(refusal, { code: 'COTERIE_E_CALL_INVALID' });
    });

    it('ends a watch with the error of its query, or with its signal', async () => {
      await fails(book.peek.watch().next(), 'CALL_FAILED');
      const controller = new AbortController();
      const results = client.withOptions({ signal: controller.signal }).sum.watch('none');
      assert.equal((await results.next()).value, 0);
      controller.abort();
      await fails(results.next(), 'CALL_ABORTED');
    });

    it('gives handlers the user, who reaches only what is exposed', async () => {
      assert.deepEqual(
        [await as('ada', 'red').me(), await book.me()],
        [{ id: 'ada', teams: ['red'] }, undefined],
      );
      for (const id of ['ada', 'bob'])
        assert.equal((await as(id).withOptions({ inline: true }).me())?.id, id);
      for (const name of ['purge', 'size', 'migrate', '$drop', 'unknown'])
        await assert.rejects(as('ada').call(name), {
          code: /^COTERIE_E_CALL_(FORBIDDEN|INVALID)$/,
          ...unchanged,
        });
      await fails(as('ada').migrate(), 'CALL_FORBIDDEN');
      await fails(as('ada').size.watch().next(), 'CALL_FORBIDDEN');
      await fails(client.withOptions({ auth: { id: 'ada' } }).sum('a'), 'CALL_FORBIDDEN');
      await fails(
        new Promise((_, reject) => as('ada').on('audit', () => undefined, reject)),
        'CALL_FORBIDDEN',
      );
    });

    it('keeps the keys, live results and events of users apart', async () => {
      const [ada, bob] = [as('ada', 'red'), as('bob', 'red', 'blue')];
      const heard: string[][] = [[], []];
      const watches = [ada, bob].map((user, at) => {
        user.on('written', ({ title }) => heard[at]!.push(title));
        user.on('shared', ({ team }) => heard[at]!.push(team!));
        return user.titles.watch();
      });
      for (const watch of watches) assert.deepEqual((await watch.next()).value, []);
      const keyed = (user: typeof book, title: string): Promise<number> =>
        user.withOptions({ idempotencyKey: 'same' }).write(title);
      assert.deepEqual(
        [await keyed(ada, 'A'), await keyed(bob, 'B'), await keyed(book, 'O'), await keyed(as('ada'), 'A')],
        [1, 2, 3, 1],
      );
      for (const to of [{}, { team: 'blue' }, { team: 'red' }]) await book.share(to);
      await until(() => heard.every((titles) => titles.at(-1) === 'red'));
      assert.deepEqual(heard, [
        ['A', 'red'],
        ['B', 'blue', 'red'],
      ]);
      assert.deepEqual([(await watches[0]!.next()).value, (await watches[1]!.next()).value], [['A'], ['B']]);
    });

    it('sends a user only the fields that "returns" declares, also in a live query', async () => {
      const results = async (each: typeof book): Promise<unknown[]> => [
        await each.profile(),
        (await each.profile.watch().next()).value,
      ];
      assert.deepEqual(await results(as('ada')), Array(2).fill({ name: 'Ada' }));
      assert.deepEqual(await results(book), Array(2).fill({ name: 'Ada', passwordHash: 'x' }));
    });

    it('takes arguments without a schema from a program, but not from a user', async () => {
      await fails(as('ada').profile('Eve'), 'CALL_INVALID', unchanged);
      assert.equal((await book.profile('Eve')).name, 'Eve');
    });

    it('fails the query of a user who lacks the claim that is its prefix', async () => {
      await book.write('of a team');
      await fails(as('ada').ofTeam(), 'CALL_FAILED');
      assert.deepEqual(
        [await as('ada', 'red').ofTeam(), await as('ada', 'key-').ofTeam()],
        [0, await book.size()],
      );
    });

    it("shows a user no other row's key, and no path", async () => {
      await book.write('taken');
      const textOf = (call: Promise<unknown>): Promise<string> =>
        call.then(
          () => '',
          (error: Error) => `${error.message} ${JSON.stringify([error, error.cause])}`,
        );
      const all = (user: typeof book): Promise<string[]> =>
        Promise.all([user.write('taken'), user.load(), user.peek()].map(textOf));
      for (const text of await all(book)) assert.match(text, /key-\d|no\/such/);
      for (const text of await all(as('eve'))) assert.doesNotMatch(text, /^$|key-\d|no\/such/);
      await fails(as('eve').write('taken'), 'CALL_FAILED', { table: 'notes', unique: ['title'] });
    });
  });
