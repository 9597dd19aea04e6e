import assert from 'node:assert/strict';
import { defineEngine, event, serviceOf, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

describe("The schema of an engine's settings", () => {
  it('marks exactly those settings as secret that the definition names', () => {
    const { schema } = defineEngine({
      name: 'mail',
      tables: { rows: table<boolean>() },
      settings: { pass: 1, password: '', passwords: '', token: '' },
      secrets: ['password', 'token'],
      commands: {},
    });
    assert.deepEqual(schema?.properties, {
      pass: { type: 'number' },
      password: { type: 'string', 'x-secret': true },
      passwords: { type: 'string' },
      token: { type: 'string', 'x-secret': true },
    });
  });

  it('keeps a setting secret that any version names, and admits no unknown setting', () => {
    const base = { name: 'mail', durable: false, state: () => ({}), commands: {} };
    const from = defineEngine({ ...base, settings: { old: '' }, secrets: ['old'] });
    const upgrade = { from, migrate: () => ({}) };
    const { schema } = defineEngine({ ...base, upgrade, settings: { port: 1 } });
    assert.deepEqual(schema, {
      type: 'object',
      properties: { old: { type: 'string', 'x-secret': true }, port: { type: 'number' } },
      additionalProperties: false,
    });
    assert.equal('schema' in defineEngine(base), false);
  });

  it('comes with a description of the calls, events, tables and versions', () => {
    const from = defineEngine({
      name: 'mail',
      service: 2000,
      durable: false,
      state: () => ({}),
      commands: {},
    });
    const engine = defineEngine({
      name: 'mail',
      upgrade: { from, migrate: () => ({}) },
      tables: { rows: table() },
      events: { sent: event() },
      expose: { calls: ['size'] },
      commands: { send: (_, to: string) => to },
      queries: { size: () => 0 },
    });
    const { commands, queries, tables, events, exposed, arity, durable, manifest } = engine;
    assert.deepEqual(
      [commands, queries, tables, events, exposed?.calls, arity, durable, manifest.service],
      [
        ['send', 'migrate'],
        ['size'],
        ['rows'],
        ['sent'],
        ['size'],
        { send: 1, size: 0 },
        true,
        { number: 2000, wire: { min: 1, max: 2 } },
      ],
    );
    assert.deepEqual([from.commands, from.durable, from.engines], [[], false, [from.engine]]);
    assert.equal(Reflect.get(engine.engine, 'definition'), engine);
    assert.equal(defineEngine({ name: 'mail', tables: {}, commands: {} }).service, serviceOf('mail'));
    assert.throws(
      () => defineEngine({ name: 'mail', durable: false, state: () => 0 as never, commands: {} }),
      /first state/,
    );
  });
});

describe('A secret setting of a node', () => {
  const spec = {
    name: 'mail',
    settings: { host: '', token: '' },
    commands: { inCommand: ({ settings }: { settings: object }) => settings },
    queries: { inQuery: ({ settings }: { settings: object }) => settings },
  };
  const options = { nodes: 1, config: { mail: { host: 'relay', token: 'sesame' } } };

  const SECRET = /the setting token is secret, so only an action can read it/;
  const secret = { settings: { host: '', token: '' }, name: 'mail' };

  it('is absent from the commands and queries of an engine with tables, which fail if they read it', async () => {
    const mail = defineEngine({
      ...secret,
      secrets: ['token'],
      tables: { rows: table() },
      commands: {
        store: ({ rows, settings }) =>
          rows
            .set('a', settings)
            .set('b', { ...settings })
            .get('a'),
        // @ts-expect-error: the type lacks the secret too
        sign: ({ settings }) => settings.token,
      },
      queries: {
        all: ({ settings }) => settings,
        host: ({ settings: { host } }) => host.toUpperCase(),
        // @ts-expect-error: the type lacks the secret too
        verify: ({ settings }, signature: string) => signature === settings.token,
      },
      actions: { send: ({ settings }) => Promise.resolve(settings.token.length) },
    });
    const client = (await started([mail], options)).use(mail);
    for (const call of [client.all, client.store, client.all])
      assert.deepEqual(await call(), { host: 'relay' });
    assert.equal(await client.host(), 'RELAY');
    await assert.rejects(client.sign(), SECRET);
    await assert.rejects(client.verify(''), SECRET);
  });

  it('stays secret if only an earlier version names it', async () => {
    const from = defineEngine({ ...spec, secrets: ['token'], durable: false, state: () => ({}) });
    const mail = defineEngine({
      ...secret,
      upgrade: { from, migrate: () => ({}) },
      tables: {},
      commands: { sign: ({ settings }) => settings.token },
    });
    await assert.rejects((await started([mail], options)).use(mail).sign(), SECRET);
  });

  it('may be named by two versions, and reads as undefined once the handler has returned', async () => {
    let kept: { host?: string; token?: string } = {};
    const from = defineEngine({ ...spec, secrets: ['token'], durable: false, state: () => ({}) });
    const mail = defineEngine({
      ...secret,
      secrets: ['token'],
      upgrade: { from, migrate: () => ({}) },
      tables: {},
      commands: { sign: ({ settings }) => (kept = settings as typeof kept).token },
    });
    await assert.rejects((await started([mail], options)).use(mail).sign(), SECRET);
    assert.deepEqual([kept.host, kept.token], ['relay', undefined]);
  });

  it('keeps the engine from starting if an outdated schema would expose it', async () => {
    const { schema } = defineEngine({ ...spec, tables: {} });
    const mail = Object.assign(defineEngine({ ...spec, tables: {}, secrets: ['token'] }), {
      schema: schema!,
    });
    await assert.rejects(started([mail], options), /mail.token is secret, but the schema/);
  });
});
