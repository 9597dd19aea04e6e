import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { type CallHook, CallHooks, definePlugin, extend, Logger, provide, token } from '@coterie/sdk';
import { defineEngine, table, type Identity, type Watchable } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { z } from 'zod';
import { versionsOf } from '../dist/definition/identify.js';
import { resolve, type Invocation } from '../dist/handlers/invocation.js';
import { withIdentity } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { started } from './defined-engines.js';
import { rawAnswers } from './raw-watches.js';

interface Context {
  readonly auth?: Identity | undefined;
}

const USERS = ['ann', 'bob', 'eve'];
/** Hands out the users whom a call hook has seen, one at a time. */
const Visitors = token<{ next(): string | undefined }>('test/Visitors');
let runs = 0;
let visitors: string[] = [];
/** The context outlives a run, so a schema or a helper can keep it. */
let kept: Context;

function guard({ auth }: Context): void {
  if (auth?.id === 'eve') throw new Error('banned');
}

/** Each of these finds the id of its user in another way. */
const WAYS = {
  destructured: ({ auth }: Context) => auth!.id,
  spread: (context: Context) => ({ ...context }).auth!.id,
  descriptor: (context: Context) => Object.getOwnPropertyDescriptor(context, 'auth')!.get!().id as string,
  inherited: (context: Context) => (Object.create(context) as Context).auth!.id,
  inspected: (context: Context) => /id: '(\w+)'/.exec(inspect(context, { getters: true }))![1],
  keptContext: () => kept.auth!.id,
  inReturns: () => 'replaced by the schema',
};

const room = defineEngine({
  name: 'room',
  tables: { rows: table<string>() },
  inject: { log: Logger, visitors: Visitors },
  expose: {
    calls: [
      'topic',
      'profile',
      'guarded',
      'sometimes',
      'lazy',
      'visitor',
      'failing',
      ...Object.keys(WAYS),
    ] as never[],
  },
  schemas: { topic: [{ type: 'string' }] },
  returns: {
    profile: z.object({ name: z.string() }),
    inReturns: z.string().transform(() => kept.auth!.id),
  },
  commands: {
    put(context, key: string, text: string) {
      context.rows.set(key, text);
    },
  },
  queries: {
    ...WAYS,
    keep: (context) => void (kept = context),
    topic: ({ rows, log }, key: string) => (runs++, log.debug('read'), [rows.get(key)]),
    profile: () => ({ name: 'Ada', passwordHash: 'secret' }),
    guarded: (context) => (guard(context), 'for members'),
    sometimes: (context) => (
      runs++,
      context.rows.get('a') === 'private' ? context.auth!.id : context.rows.get('a')
    ),
    lazy: (context) => ({
      get id() {
        return context.auth!.id;
      },
    }),
    visitor: (context) => context.visitors.next(),
    failing() {
      throw new Error(`failure ${++runs}`);
    },
  },
});

const hook: CallHook = {
  check({ user, method }) {
    if (user !== undefined) visitors.push(user.id);
    return user?.id === 'outsider' && method === 'topic' ? 'not a member' : undefined;
  },
};
const audit = definePlugin({
  provides: [
    extend(CallHooks, { useValue: hook }),
    provide(Visitors, { useValue: { next: () => visitors.shift() } }),
  ],
});

describe('The run of a live query', () => {
  let c: SimulatedCluster;

  /** Returns what each user receives, including the message of an error. Undefined stands for a program. */
  async function watched(
    users: readonly (string | undefined)[],
    query: string,
    ...args: unknown[]
  ): Promise<unknown[][]> {
    const client = c.use(room);
    const seen = users.map((id) => {
      const results: unknown[] = [];
      const view = id === undefined ? client : client.withOptions({ auth: { id } });
      (async () => {
        for await (const result of (Reflect.get(view, query) as Watchable).watch(...args))
          results.push(result);
      })().catch((error: Error) => results.push(error.message));
      return results;
    });
    await c.run(200);
    return seen;
  }

  async function put(text: string): Promise<void> {
    runs = 0;
    await c.use(room).put('a', text);
    await c.run(200);
  }

  beforeEach(async () => {
    c = await started([room, { name: 'audit', plugin: audit }], { nodes: 1 });
    await put('first');
    await c.use(room).keep();
    visitors = [];
  });

  it('serves all users if it has not read `auth`, and counts once', async () => {
    const seen = await watched(USERS, 'topic', 'a');
    const counted = (): number =>
      Number(c.nodes[0]!.executive.database.get('stats.room.query.topic.count')!.value);
    await c.run(2000);
    const before = counted();
    await put('second');
    await c.run(2000);
    assert.deepEqual([runs, counted() - before], [1, 1]);
    assert.deepEqual(
      seen,
      USERS.map(() => [['first'], ['second']]),
    );
  });

  it('serves no call with other arguments', async () => {
    const seen = await Promise.all([watched(['ann'], 'topic', 'a'), watched(['bob'], 'topic', 'b')]);
    assert.deepEqual(seen, [[[['first']]], [[[undefined]]]]);
  });

  for (const way of Object.keys(WAYS))
    it(`serves only its own user if it has reached the identity: ${way}`, async () => {
      assert.deepEqual(
        await watched(USERS, way),
        USERS.map((id) => [id]),
      );
    });

  it('serves only its own user if the identity is read while the result is serialised', async () => {
    assert.deepEqual(
      await watched(USERS, 'lazy'),
      USERS.map((id) => [{ id }]),
    );
  });

  it('serves only its own user if it has used a service, which a call hook may inform', async () => {
    assert.deepEqual(
      await watched(USERS, 'visitor'),
      USERS.map((id) => [id]),
    );
  });

  it('takes no user past a check in the handler, although the result does not name the user', async () => {
    const [ann, eve, bob] = await watched(['ann', 'eve', 'bob'], 'guarded');
    assert.deepEqual([ann, bob], [['for members'], ['for members']]);
    assert.match(String(eve), /banned$/);
  });

  it('takes no user past a call hook, which sees each of them', async () => {
    const [ann, outsider] = await watched(['ann', 'outsider'], 'topic', 'a');
    assert.deepEqual([ann, visitors], [[['first']], ['ann', 'outsider']]);
    assert.match(String(outsider), /not a member$/);
  });

  it('is shared only for as long as the data keeps it from reading `auth`', async () => {
    const seen = await watched(USERS, 'sometimes');
    await put('private');
    assert.equal(runs, USERS.length);
    await put('public');
    assert.equal(runs, 1);
    assert.deepEqual(
      seen,
      USERS.map((id) => ['first', id, 'public']),
    );
  });

  for (const users of [
    [undefined, 'ann', 'bob'],
    ['ann', undefined, 'bob'],
  ])
    it(`is not shared between a program and a user, if ${users[0] ?? 'the program'} comes first`, async () => {
      assert.deepEqual(
        await watched(users, 'profile'),
        users.map((id) => [{ name: 'Ada', ...(id === undefined && { passwordHash: 'secret' }) }]),
      );
    });

  it('is not shared if it has failed', async () => {
    assert.equal(new Set((await watched(USERS, 'failing')).flat()).size, USERS.length);
  });

  it('does not serve a malformed identity', async () => {
    const calls = [{ id: 'ann' }, { name: 'nobody' }].map((auth) =>
      withIdentity(writeValue(auth), writeValue(['topic', 'a'])),
    );
    const answers = rawAnswers(c, room.service, calls);
    await c.run(200);
    assert.match(answers.join('\n'), /first.*\n.*the identity cannot be read/);
  });
});

describe('The code that runs a call', () => {
  it('has only one way to the identity, which ends the sharing', () => {
    const line = withIdentity(writeValue({ id: 'ann-marie' }), writeValue(['profile']));
    const invocation = resolve(line, versionsOf(room)!.at(-1)!, 'query', 'none') as Invocation;
    assert.doesNotMatch(inspect(invocation, { depth: null, showHidden: true }), /ann-marie/);
    const user = invocation.user!;
    assert.deepEqual([user.mayMatter, user.identity, user.mayMatter], [false, { id: 'ann-marie' }, true]);
  });
});
