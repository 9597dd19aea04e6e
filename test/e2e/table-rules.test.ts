import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Deployment, NAME, TOKEN } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
import { z } from '${import.meta.resolve('zod')}';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { sessions: table(z.object({ user: z.string(), expires: z.date() })).index('expires') },
  commands: {
    purge({ sessions }, before) {
      for (const [key] of sessions.by('expires').range({ lt: before })) sessions.delete(key);
    },
  },
  queries: { all: ({ sessions }) => [...sessions] },
});`;

describe('A table with a schema and an index of dates', function () {
  this.timeout(300_000);

  it('refuses ambiguous dates and misspelt fields in "import" and "set-row", and a bound that HTTP has sent as text', () =>
    Deployment.of('member', SOURCE, { size: 1 }, async (deployment) => {
      const expires = { $: 'Date', v: '2030-01-31T12:00:00.000Z' };
      const file = join(deployment.folder, 'sessions.jsonl');
      const importing = (...rows: object[]): Promise<string> => {
        writeFileSync(file, rows.map((row, at) => JSON.stringify({ key: `s${at}`, row })).join('\n'));
        return deployment.coterie(1, 'import', NAME, 'sessions', file);
      };
      const setting = (row: object): Promise<string> =>
        deployment.coterie(1, 'set-row', NAME, 'sessions', 's0', JSON.stringify(row));

      assert.match(
        await importing({ user: 'a', expires }, { user: 'b', expires: '01/02/2030' }),
        /line 2.*"expires" .*which part is the day/s,
      );
      assert.doesNotMatch(await importing({ user: 'a', expires }), /invalid/);
      assert.match(await setting({ user: 'a', expires, expirse: 1 }), /\/expirse is unknown/);
      assert.match(
        await deployment.coterie(1, 'inspect', NAME, 'sessions', '--where', 'expirse=null'),
        /no row of sessions has a value in expirse/,
      );
      const response = await fetch(`${deployment.url(1)}/${NAME}/purge`, {
        method: 'POST',
        headers: { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' },
        body: '["2016-01-01"]',
      });
      assert.match(await response.text(), /has a string where the keys have a Date/);
      assert.deepEqual(await deployment.client(1).call('all'), [
        ['s0', { user: 'a', expires: new Date(expires.v) }],
      ]);
    }));
});
