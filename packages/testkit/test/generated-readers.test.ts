import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';

const notes = defineEngine({
  name: 'notes',
  tables: { rows: table<{ text: string }>() },
  commands: { add: ({ rows }, text: string) => void rows.set('a', { text }) },
  queries: { length: ({ rows }) => rows.get('a')!.text.length },
});

describe('The parser of rows in a simulated cluster', () => {
  afterEach(() => mock.restoreAll());

  for (const [seed, parser] of [
    [1, 'the generated reader'],
    [2, 'JSON.parse'],
    [3, 'the generated reader'],
  ] as const)
    it(`is ${parser} from the start with seed ${seed}`, async () => {
      const c = cluster({ nodes: 1, seed, plugins: [notes] });
      c.start();
      await c.settled();
      const client = c.use(notes);
      await client.add('a note');
      const parse = mock.method(JSON, 'parse');
      assert.equal(await client.length(), 6);
      const hasParsed = parse.mock.calls.some(({ arguments: [text] }) => text === '{"text":"a note"}');
      assert.equal(hasParsed, parser === 'JSON.parse');
    });
});
