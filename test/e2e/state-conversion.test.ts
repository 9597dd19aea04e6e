import assert from 'node:assert/strict';
import { Deployment, type StartOptions } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

/** `Deployment` calls `migrate` to find out whether a node is ready, so the first version has such a command. */
const withState = (durable: boolean): string => `
import { defineEngine, table } from '@coterie/sdk/define';
const v1 = defineEngine({
  name: 'app',
  durable: ${durable},
  state: () => new Map(),
  commands: { migrate() {}, add: ({ state }, note) => void state.set(state.size, note) },
  queries: { notes: ({ state }) => [...state.values()] },
});`;

const withTables = (durable: boolean): string => `
export const plugin = defineEngine({
  name: 'app',
  durable: ${durable},
  tables: { notes: table() },
  upgrade: { from: v1, migrate: (state) => ({ notes: state }) },
  commands: { add: ({ notes }, note) => void notes.set(notes.size, note) },
  queries: { notes: ({ notes }) => [...notes.values()] },
});`;

describe('An engine with a state', function () {
  this.timeout(600_000);

  for (const durable of [false, true])
    it(`keeps its data ${durable ? 'on disk' : 'in memory'} through an upgrade and the conversion that status asks for`, async () => {
      const first = `${withState(durable)}\nexport const plugin = v1;`;
      const second = withState(durable) + withTables(durable);
      const checkout = await releasedProject();
      await Deployment.of('member', first, async (d) => {
        const written: number[] = [];
        async function write(node: number): Promise<void> {
          await using client = d.client(node);
          await client.call('add', written.push(written.length + 1));
          assert.deepEqual(await client.call('notes'), written);
        }
        async function roll(options: StartOptions, wait: (node: number) => Promise<void>): Promise<void> {
          for (const node of d.nodes) {
            await d.stop(node);
            d.start(node, options);
            await wait(node);
            await write(node);
          }
        }

        await write(1);
        await roll({ checkout }, (node) => d.ready(node));
        await roll({}, (node) => d.ready(node));
        await d.status(1, /^All is well\. The engine app keeps its data in a "state".*"upgrade\.from"/);

        await roll({ source: second }, (node) => d.status(node, /^All is well\..*coterie call app migrate/));
        await d.coterie(1, 'call', 'app', 'migrate');
        for (const node of d.nodes) {
          await d.status(node, /^All is well\. Ring /);
          await write(node);
        }
      });
    });
});
