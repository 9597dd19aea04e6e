import assert from 'node:assert/strict';
import { mayHaveTakenEffect } from '@coterie/sdk/client';
import { defineEngine, event, identity, table, type GuardedCall } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { versionsOf } from '../dist/definition/identify.js';
import { SLICE_MS } from '../dist/handlers/query-job.js';
import { remoteEnvironment } from '../dist/handlers/remote-environment.js';
import { RingLane } from '../dist/ring/reads/ring-lane.js';
import { Arena } from '../dist/storage/memory/arena.js';
import { withIdentity } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { clubOf, collect, counts, FORBIDDEN, refuseBanned, type Guard } from './club.js';
import { logged, started } from './defined-engines.js';

describe('The guard of an engine', () => {
  let guard: Guard;
  let calls: string[];
  const club = clubOf((context, call) => {
    calls.push(`${context.auth.id} ${call.kind} ${call.name}`);
    return guard(context, call);
  });
  let c: SimulatedCluster;
  const as = (id: string) => c.use(club).withOptions({ auth: { id } });
  const refusal = { code: FORBIDDEN, message: 'banned', who: 'eve' };

  beforeEach(async () => {
    [guard, calls] = [refuseBanned, []];
    c = await started([club], { nodes: 1 });
    await c.use(club).ban('eve', true, 'first');
  });

  it('learns each call of an end user, and none of a program', async () => {
    await c.use(club).write('second');
    await c.use(club).read();
    assert.deepEqual([await as('ann').write('third'), await as('ann').read()], ['third', 'third']);
    collect(as('ann').slow.watch());
    collect(as('ann').events('said'));
    await c.run(500);
    assert.deepEqual(calls.sort(), [
      'ann command write',
      'ann event said',
      'ann query read',
      'ann query slow',
    ]);
  });

  it('refuses commands and queries with its error, and is not reported as a bug', async () => {
    const eve = as('eve');
    await assert.rejects(eve.write('second'), (error) => !mayHaveTakenEffect(error));
    await assert.rejects(eve.write('second'), refusal);
    await assert.rejects(eve.slow(), refusal);
    for (const options of [{}, { stale: true }, { linearizable: true }])
      await assert.rejects(eve.withOptions(options).read(), refusal);
    assert.deepEqual([await c.use(club).read(), logged(c, /threw/)], ['first', []]);
  });

  it('sees the ban of the previous command in the same batch', async () => {
    const client = c.use(club);
    const banned = client.ban('ann');
    await assert.rejects(client.withOptions({ auth: { id: 'ann' } }).write('second'), { code: FORBIDDEN });
    await banned;
  });

  const MISTAKES: Record<string, [(context: never) => unknown, RegExp]> = {
    'returns false': [() => false, /has returned a value/],
    'returns true': [() => true, /has returned a value/],
    'returns null': [() => null, /has returned a value/],
    'returns a promise': [() => Promise.reject(new Error('banned')), /has returned a promise/],
    'writes a row': [
      ({ notes }: { notes: Map<string, string> }) => void notes.set('a', ''),
      /a guard cannot write to notes/,
    ],
    'emits an event': [
      ({ emit }: { emit(name: string): void }) => emit('said'),
      /a guard cannot use timers or emit/,
    ],
  };
  for (const [mistake, [wrong, pattern]] of Object.entries(MISTAKES))
    it(`fails every call if it ${mistake}, and the log says why`, async () => {
      guard = wrong as never;
      const failure = { code: 'COTERIE_E_CALL_FAILED', message: /its log has the cause/ };
      await assert.rejects(as('ann').write('second'), failure);
      await assert.rejects(as('ann').read(), failure);
      const heard = collect(as('ann').events('said'));
      await c.run(500);
      assert.deepEqual([await c.use(club).read(), heard], ['first', [failure.code]]);
      assert.deepEqual(logged(c, pattern), [1]);
    });

  it('runs before a stored answer, and admits that the first call has taken effect', async () => {
    const ann = as('ann').withOptions({ idempotencyKey: 'key' });
    await ann.write('second');
    await c.use(club).ban('ann', true, 'third');
    await assert.rejects(ann.write('second'), { code: FORBIDDEN });
    await assert.rejects(ann.write('second'), mayHaveTakenEffect);
    await c.use(club).ban('ann', false);
    assert.deepEqual([await ann.write('second'), await ann.read()], ['second', 'third']);
  });

  it('does not use up the idempotency key of a call that it refuses', async () => {
    const eve = as('eve').withOptions({ idempotencyKey: 'key' });
    await assert.rejects(eve.write('second'), refusal);
    await c.use(club).ban('eve', false);
    assert.equal(await eve.write('second'), 'second');
  });

  for (const users of [
    ['ann', 'eve', 'bob'],
    ['eve', 'bob', 'ann'],
  ])
    it(`runs for each user of a shared live query, and ends it after a ban, if ${users[0]} comes first`, async () => {
      const client = c.use(club);
      const seen = Object.fromEntries(
        users.map((id) => [id, collect(client.withOptions({ auth: { id } }).read.watch())]),
      );
      await c.run(500);
      [counts.reads, calls] = [0, []];
      await client.write('second');
      await c.run(500);
      assert.deepEqual([counts.reads, calls.sort()], [1, ['ann query read', 'bob query read']]);
      // Each ban reruns only the query of its own user, whichever of them has provided the shared run.
      for (const id of ['ann', 'bob']) {
        calls = [];
        await client.ban(id);
        await c.run(500);
        assert.deepEqual(calls, [`${id} query read`]);
      }
      const admitted = ['first', 'second', FORBIDDEN];
      assert.deepEqual(seen, { ann: admitted, bob: admitted, eve: [FORBIDDEN] });
    });

  it('does not let users share a query that reads `auth` itself', async () => {
    const client = c.use(club);
    const seen = ['ann', 'bob'].map((id) => collect(client.withOptions({ auth: { id } }).whoami.watch()));
    await c.run(500);
    assert.deepEqual(seen, [['ann'], ['bob']]);
  });
});

describe('A guard that reads rows', () => {
  const rooms = defineEngine({
    name: 'rooms',
    tables: { members: table<{ role: string }>() },
    expose: {
      calls: ['enter'],
      guard({ members, auth }) {
        // @ts-expect-error: a guard cannot write.
        members.get(auth.id)!.role = 'admin';
      },
    },
    commands: {
      add: ({ members }, id: string) => void members.set(id, { role: 'guest' }),
      enter: ({ members, auth }) => members.get(auth!.id)!.role,
    },
  });

  it('cannot change them in place', async () => {
    const client = (await started([rooms], { nodes: 1 })).use(rooms);
    await client.add('ann');
    const ann = client.withOptions({ auth: { id: 'ann' } });
    assert.deepEqual([await ann.enter(), await ann.enter()], ['guest', 'guest']);
  });
});

describe('A guard whose table is being cleared', () => {
  let failedReads = 0;
  const lenient = defineEngine({
    name: 'lenient',
    tables: { banned: table<true>() },
    expose: {
      calls: ['enter'],
      guard({ banned, auth }) {
        try {
          if (!banned.has(auth.id)) return;
        } catch {
          return void failedReads++;
        }
        throw new Error('banned');
      },
    },
    commands: {
      fill({ banned }) {
        for (let at = 0; at < 3000; at++) banned.set(`${at}`, true);
      },
      banOnly: ({ banned }, id: string) => (banned.clear(), void banned.set(id, true)),
      enter: () => 'inside',
    },
  });

  it('decides afterwards, even if it has caught the error', async () => {
    const client = (await started([lenient], { nodes: 1 })).use(lenient);
    await client.fill();
    const banned = client.banOnly('eve');
    await assert.rejects(client.withOptions({ auth: { id: 'eve' } }).enter(), { code: FORBIDDEN });
    await banned;
    assert.ok(failedReads > 0);
  });
});

describe('A slow guard in the thread of the ring', () => {
  it('does not run for all users of a shared live query in one slice', () => {
    let now = 0;
    const version = versionsOf(clubOf(() => void (now += SLICE_MS)))!.at(-1)!;
    const ports = { Clock: { now: () => now }, Timers: { timer: () => ({ start: () => undefined }) } };
    const view = { arena: new Arena(), root: 0, now: 0, unsafeKeys: '', release: () => undefined };
    const statistics = { add: () => undefined };
    const environment = remoteEnvironment(() => undefined);
    const lane = new RingLane(
      version,
      environment,
      ports as never,
      Infinity,
      () => view,
      statistics as never,
    );
    const served: string[] = [];
    lane.run(
      ['ann', 'bob', 'cat'].map((id) => ({
        line: withIdentity(writeValue({ id }), writeValue(['read'])),
        limitMs: Infinity,
        mode: 'watched',
        done: () => served.push(id),
      })),
    );
    assert.deepEqual(served, ['ann', 'bob']);
  });
});

describe('The definition of a guard', () => {
  it('is refused unless it is a synchronous function', () => {
    for (const guard of [async () => undefined, function* () {}, false, undefined])
      assert.throws(
        () => defineEngine({ name: 'club', tables: {}, commands: {}, expose: { guard: guard as never } }),
        /"expose.guard" must be a synchronous function/,
      );
  });

  it('has the types of the tables, the user and the names', () => {
    const spec = { name: 'club', tables: { banned: table<boolean>() }, commands: {} };
    // @ts-expect-error: a guard refuses by throwing.
    defineEngine({ ...spec, expose: { guard: () => false } });
    // @ts-expect-error: a guard is synchronous.
    defineEngine({ ...spec, expose: { guard: () => Promise.resolve() } });
    const typed = defineEngine({
      name: 'club',
      tables: { banned: table<boolean>() },
      events: { said: event<string>() },
      expose: {
        auth: identity<{ id: string; level: number }>(),
        calls: ['ban', 'size'],
        guard({ banned, auth }, call) {
          call satisfies GuardedCall<'ban', 'size', 'said'>;
          if (call.name === 'ban' && auth.level < 2) throw new Error('not an admin');
          // @ts-expect-error: a guard cannot write.
          banned.set(auth.id, true);
          // @ts-expect-error: there is no such call.
          void (call.name === 'bann');
        },
      },
      commands: { ban: ({ banned, auth }) => banned.delete(auth!.id) },
      queries: { size: ({ banned }) => banned.size },
    });
    assert.deepEqual(typed.exposed, { calls: ['ban', 'size'], events: {}, guarded: true });
  });
});
