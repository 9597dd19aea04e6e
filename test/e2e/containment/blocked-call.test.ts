import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, until } from '@coterie/test-support';
import { Deployment, NAME, PATIENCE_MS, TOKEN } from '@coterie/test-support/members/deployment';

/** The trial of a call lasts until a file exists. */
const SOURCE = `
import { existsSync, writeFileSync } from 'node:fs';
import { defineEngine, table } from '@coterie/sdk/define';
function linger(file) {
  if (!process.argv[1].endsWith('trial-main.js')) return;
  writeFileSync(file + '.started', '');
  while (!existsSync(file));
}
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  handlerTimeout: 3000,
  tables: { sums: table() },
  commands: { add: ({ sums }, key) => (linger(key), sums.set(key, (sums.get(key) ?? 0) + 1).get(key)) },
  queries: { sum: ({ sums }, key) => (linger(key), sums.get(key) ?? 0) },
});`;

describeWith([program('setpriv')], 'a call over HTTP that has to wait', function () {
  this.timeout(5 * PATIENCE_MS);

  it('holds up no other caller of its node, and runs once', () =>
    Deployment.of('member', SOURCE, async (deployment) => {
      const post = async (name: string, key: string, headers = {}): Promise<unknown> => {
        const options = { method: 'POST', body: JSON.stringify([key]) };
        const authorization = `Bearer ${TOKEN}`;
        const url = `${deployment.url(1)}/${NAME}/${name}`;
        return (await fetch(url, { ...options, headers: { authorization, ...headers } })).json();
      };
      for (const [name, result] of [
        ['add', 1],
        ['sum', 0],
      ] as const) {
        const file = join(deployment.folder, name);
        const waiting = post(name, file, { 'coterie-suspect': '1' });
        await until(() => existsSync(`${file}.started`), 'the trial', PATIENCE_MS);
        for (const count of [1, 2, 3]) {
          assert.equal(await post('add', `beside ${name}`), count);
          assert.equal(await post('sum', `beside ${name}`), count);
        }
        writeFileSync(file, '');
        assert.equal(await waiting, result);
        assert.equal(await post('sum', file), result);
      }
    }));
});
