import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { z } from 'zod';
import { Audience } from '../dist/client/audience.js';
import { jsonSchemasOf } from '../dist/definition/schemas.js';
import { started } from './defined-engines.js';

describe('the end users of one node', () => {
  it('take turns with their queries', async () => {
    const runs: string[] = [];
    const search = defineEngine({
      name: 'search',
      tables: { rows: table<number>() },
      expose: { calls: ['find'] },
      schemas: { find: [true] },
      commands: { put: ({ rows }) => void rows.set('a', 1) },
      queries: { find: ({ auth }, _word: number) => void runs.push(auth!.id) },
    });
    const c = await started([search], { nodes: 1 });
    const client = c.use(search);
    await client.put();
    const watch = (id: string, word: number) =>
      client
        .withOptions({ auth: { id, tab: word } })
        .find.watch(word)
        .next();
    for (let word = 0; word < 200; word++) void watch('eve', word);
    void watch('ann', 0);
    assert.ok(await c.runUntil(() => runs.length > 200));
    assert.ok(runs.indexOf('ann') <= 2, `after ${runs.indexOf('ann')} others`);
  });

  it('cost an event no time unless they get it', () => {
    const audience = new Audience<{ receiver: { auth: { id: string }; filter: Record<string, string> } }>();
    let reads = 0;
    const listeners = Array.from({ length: 2000 }, (_, at) => {
      const auth = {
        id: `user ${at}`,
        get tenant() {
          reads++;
          return 'acme';
        },
      };
      return { receiver: { auth, filter: { tenant: 'tenant', to: 'id' } } };
    });
    for (const listener of listeners) audience.add(listener);
    audience.delete(listeners[8]!);
    reads = 0;
    assert.deepEqual(
      audience
        .receiversOf({ tenant: 'acme', to: ['user 9', 'user 8', 'user 7'] })
        .map(({ receiver }) => receiver.auth.id),
      ['user 7', 'user 9'],
    );
    assert.deepEqual([audience.receiversOf({ tenant: 'other', to: 'user 7' }), reads], [[], 2]);
  });
});

describe('the schemas of an engine', () => {
  it('may have international formats', async () => {
    const formats = {
      iri: 'https://bücher.example/süß',
      'iri-reference': '/süß',
      'idn-email': 'jörg@bücher.example',
      'idn-hostname': 'bücher.example',
    };
    for (const [format, valid] of Object.entries(formats)) {
      const form = defineEngine({
        name: 'form',
        tables: {},
        schemas: { take: [{ type: 'string', format }] },
        commands: { take: (_, text: string) => text },
      });
      const client = (await started([form], { nodes: 1 })).use(form);
      assert.equal(await client.take(valid), valid);
      await assert.rejects(client.take('no such <thing>'), /must match format/);
    }
  });

  it('say how many arguments a call needs, and describe a date as HTTP sends it', () => {
    const { requiredArguments, resultSchemas } = jsonSchemasOf({
      schemas: {
        order: [z.string().optional(), { type: 'integer' }, z.string().optional(), { default: 1 }, true],
      },
      returns: { order: z.object({ name: z.string(), at: z.date() }) },
    });
    assert.deepEqual(requiredArguments, { order: 2 });
    assert.deepEqual(Reflect.get(resultSchemas!['order']!, 'properties'), {
      name: { type: 'string' },
      at: { type: 'string', format: 'date-time' },
    });
  });
});
