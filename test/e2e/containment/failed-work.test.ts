import assert from 'node:assert/strict';
import { describeWith, program, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';

/** @param expire the name and the code of the timer's command */
const sourceOf = (expire: string): string => `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { sessions: table() },
  internal: { ${expire} },
  commands: {
    open({ sessions, after }, count, ms) {
      for (let key = 0; key < count; key++) sessions.set(key, after(ms, 'expire', key));
    },
  },
  queries: { size: ({ sessions }) => sessions.size },
});`;
const TYPO = sourceOf('expire: ({ sessions }, key) => sessions.delte(key)');
const RENAMED = sourceOf('end: ({ sessions }, key) => sessions.delete(key)');

for (const host of rotate(2, HOSTS))
  describeWith([program('setpriv')], `timers that fail, on ${host}s`, function () {
    this.timeout(5 * PATIENCE_MS);

    it('are shown, and retried or dropped all at once, or by a name without code', () =>
      Deployment.of(host, TYPO, { size: 1 }, async (deployment) => {
        const client = deployment.client(1);
        await client.call('open', 20, 0);
        await deployment.status(1, /app has failed work, such as expire: .*delte is not a function/);
        await deployment.status(1, /A handler of the engine app has a bug: the timer for expire threw/);
        assert.match(await deployment.coterie(1, 'inspect', NAME, '--failing'), /expire\(19\)/);
        assert.match(
          await deployment.coterie(1, 'action', 'drop', NAME),
          /give the number of a timer, or --all/,
        );
        assert.match(await deployment.coterie(1, 'action', 'drop', NAME, '1'), /^ *$/);
        assert.match(await deployment.coterie(1, 'action', 'retry', NAME, '--all'), /Due again: 19\./);
        await deployment.stop(1);
        deployment.start(1, { source: RENAMED });
        await deployment.ready(1);
        await deployment.status(1, /scheduled work for which no member has code: expire\./);
        assert.match(
          await deployment.coterie(1, 'action', 'drop', NAME, '--name', 'expire'),
          /Dropped: 19\./,
        );
        await deployment.status(1, /All is well\./);
      }));
  });
