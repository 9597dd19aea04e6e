import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { limiter } from '@acme/limiter';
import { use } from '@coterie/sdk/define';
import { describeWith, program, ROOT, untilNone } from '@coterie/test-support';
import { withRing } from '@coterie/test-support/cluster/with-ring';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { Workshop } from '@coterie/test-support/projects/workshop';

const NODES = [1, 2, 3];
const PATIENCE = 60_000;
const HOUR = 3_600_000;

const FIRST = `import { defineEngine } from '@coterie/sdk/define';

export const plugin = defineEngine({
  name: 'limiter',
  durable: false,
  state: () => new Map(),
  commands: {
    take({ state, after }, key, limit, ms) {
      const used = state.get(key) ?? 0;
      if (used === 0) after(ms, 'forget', key);
      state.set(key, used + 1);
      return used < limit;
    },
    forget: ({ state }, key) => state.delete(key),
  },
});
`;

/** The second version counts refusals too, so a number in a Map becomes an object. */
const SECOND = `import { defineEngine } from '@coterie/sdk/define';
import { plugin as limiter } from './first.js';

export const plugin = defineEngine({
  name: 'limiter',
  durable: false,
  state: () => ({ keys: new Map() }),
  upgrade: {
    from: limiter,
    migrate: (old) => ({ keys: new Map([...old].map(([key, used]) => [key, { used, refused: 0 }])) }),
  },
  commands: {
    take({ state, after }, key, limit, ms) {
      if (!state.keys.has(key)) {
        state.keys.set(key, { used: 0, refused: 0 });
        after(ms, 'forget', key);
      }
      const counts = state.keys.get(key);
      if (counts.used++ < limit) return true;
      counts.refused++;
      return false;
    },
    forget: ({ state }, key) => state.keys.delete(key),
    counts: ({ state }, key) => state.keys.get(key),
  },
});
`;

describeWith([program('setpriv')], 'A limiter with a state on three daemons', function () {
  this.timeout(240_000);
  let workshop: Workshop;
  before(() => (workshop = new Workshop()));
  after(() => workshop.remove());

  it('is upgraded node by node to a changed state, while every call counts once', async () => {
    const [first, second] = ['first', 'second'].map((name) => {
      const folder = join(workshop.folder, name);
      mkdirSync(join(folder, 'dist'), { recursive: true });
      writeFileSync(join(folder, 'dist/first.js'), FIRST);
      writeFileSync(join(folder, 'dist/second.js'), SECOND);
      const json = readFileSync(join(ROOT, 'examples/limiter/package.json'), 'utf8');
      writeFileSync(join(folder, 'package.json'), json.replaceAll('dist/limiter.js', `dist/${name}.js`));
      workshop.run(folder, 'coterie', 'generate', 'manifest');
      return folder;
    }) as [string, string];
    const daemons = NODES.map((id) => new DaemonFolder(join(workshop.folder, `daemon-${id}`)));
    for (const daemon of daemons) daemon.install(first);

    await withRing({ nodes: 3, project: (id) => daemons[id - 1]!.folder }, async (cluster) => {
      const clients = cluster.nodes.map(({ runDir }) => use(limiter, { runDir }, { timeout: PATIENCE }));
      let [calls, calling] = [0, true];
      const callers = Promise.all(
        clients.map(async (client) => {
          for (; calling; calls++) {
            assert.equal(await client.take('ann', 1e9, HOUR), true);
            await new Promise((resolve) => setTimeout(resolve, 10));
          }
        }),
      );
      callers.catch(() => undefined);
      try {
        for (const id of [3, 1, 2]) {
          const before = calls;
          await untilNone(() => (calls > before + 10 ? undefined : `${calls}`), 'calls', PATIENCE);
          // Until the last node has the second version, all run the first.
          await assert.rejects(clients[2]!.call('counts', 'ann'), /counts/);
          await cluster.node(id).stop();
          daemons[id - 1]!.install(second);
          await cluster.start(id);
          await cluster.agree(NODES, PATIENCE);
        }
        calling = false;
        await callers;
        assert.equal(await clients[0]!.take('ann', calls, HOUR), false);
        for (const client of clients)
          assert.deepEqual(await client.call('counts', 'ann'), { used: calls + 1, refused: 1 });
      } finally {
        calling = false;
        await Promise.all(clients.map((client) => client.close()));
      }
    });
  });
});
