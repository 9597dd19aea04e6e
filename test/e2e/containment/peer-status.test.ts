import { once } from 'node:events';
import { createServer } from 'node:net';
import { describeWith, program, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { Timers } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  inject: { timers: Timers },
  tables: { rows: table() },
  commands: {},
  queries: {
    suspend: ({ timers }) => timers.timer(() => { throw new Error('a planted failure'); }).start(0),
  },
});`;

describeWith([program('setpriv')], '"coterie status" on another node', function () {
  this.timeout(5 * PATIENCE_MS);

  for (const host of rotate(7, HOSTS))
    it(`names a ${host} whose engine is suspended, until that has restarted`, () =>
      Deployment.of(host, SOURCE, async (deployment) => {
        await deployment.status(1, /All is well\./);
        await deployment.client(2).call('suspend');
        await deployment.status(1, /Node 2: The engine app is suspended: /);
        await deployment.stop(2);
        deployment.start(2);
        await deployment.status(1, /All is well\./);
      }));

  it('names a daemon that cannot listen, until it can, and one on which the engine is missing', () =>
    Deployment.of('daemon', SOURCE, async (deployment) => {
      await deployment.stop(3);
      const squatter = createServer().listen(deployment.httpPorts[2], '127.0.0.1');
      try {
        await once(squatter, 'listening');
        deployment.start(3);
        await deployment.status(1, /Node 3: The node cannot serve HTTP: .*EADDRINUSE/);
      } finally {
        squatter.close();
      }
      await deployment.status(1, /All is well\./);
      await deployment.stop(3);
      deployment.start(3, { withEngine: false });
      await deployment.status(1, /Node 3: The engine app is missing, but /);
    }));
});
