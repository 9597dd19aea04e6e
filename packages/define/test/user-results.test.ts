import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { z } from 'zod';
import { started } from './defined-engines.js';

const ADA = { name: 'Ada', passwordHash: 'x' };
const SHOWN = { name: 'Ada' };
const Person = { type: 'object', properties: { name: { type: 'string' } } };

for (const [kind, schema] of Object.entries({ Zod: z.object({ name: z.string() }), JSON: Person }))
  describe(`a result with a field that its ${kind} schema does not declare`, () => {
    const people = defineEngine({
      name: 'people',
      tables: { rows: table<typeof ADA>() },
      expose: { calls: ['me', 'rename', 'whole'] },
      schemas: { rename: [{ type: 'string' }] },
      returns: { me: schema, rename: schema },
      commands: {
        put: ({ rows }, row: typeof ADA) => void rows.set('ada', row),
        rename: ({ rows }, name: string) => Object.assign(rows.get('ada')!, { name }),
      },
      queries: { me: ({ rows }) => rows.get('ada'), whole: ({ rows }) => rows.get('ada') },
    });

    async function clients() {
      const c = await started([people], { nodes: 2 });
      const program = c.use(people, 1);
      await program.put(ADA);
      return { c, program, user: c.use(people, 2).withOptions({ auth: { id: 'ada' } }) };
    }

    it('reaches an end user without the field, from a query, a command and a repeated command', async () => {
      const { user } = await clients();
      const keyed = user.withOptions({ idempotencyKey: 'once' });
      const inline = user.withOptions({ inline: true });
      for (const call of [() => user.me(), () => inline.me(), () => keyed.rename('Ada')])
        assert.deepEqual([await call(), await call()], [SHOWN, SHOWN]);
    });

    it('keeps the field in the table, for programs, and in calls without "returns"', async () => {
      const { program, user } = await clients();
      await user.rename('Eve');
      const row = { ...ADA, name: 'Eve' };
      assert.deepEqual(
        [await program.me(), await program.rename('Eve'), await user.whole()],
        [row, row, row],
      );
    });

    it("reaches an end user's live query without the field, and a change of the field sends nothing", async () => {
      const { c, program, user } = await clients();
      const [ofUser, ofProgram] = [user, c.use(people, 2)].map((client) => {
        const seen: unknown[] = [];
        void (async () => {
          for await (const result of client.me.watch()) seen.push(result);
        })();
        return seen;
      });
      const rows = [ADA, { ...ADA, passwordHash: 'y' }, { name: 'Eve', passwordHash: 'y' }];
      for (const row of rows) {
        await program.put(row);
        await c.run(500);
      }
      assert.deepEqual([ofUser, ofProgram], [[SHOWN, { name: 'Eve' }], rows]);
    });
  });
