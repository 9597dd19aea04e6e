import assert from 'node:assert/strict';
import { Deployment } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

/** A URL cannot be sent to other members, so each of them runs the schemas of `addFrom`. */
const SOURCE = `
import { defineEngine } from '@coterie/sdk/define';
const Item = { type: 'object', properties: { price: { multipleOf: 0.01 }, tags: { type: 'object' } } };
const Url = { '~standard': { version: 1, vendor: 'app', validate: (text) => ({ value: new URL(text) }) } };
const add = ({ state }, item) => state.items.push(item);
export const plugin = defineEngine({
  name: 'app',
  durable: true,
  state: () => ({ items: [] }),
  schemas: { add: [Item], addFrom: [Item, Url] },
  commands: { migrate() {}, add, addFrom: add },
  queries: { items: ({ state }) => state.items },
});`;

describe('An engine with a state in a ring with the previous release', function () {
  this.timeout(600_000);

  it('has one state although the releases judge its arguments differently, also after a replay', async () => {
    const checkout = await releasedProject();
    await Deployment.of('member', SOURCE, async (deployment) => {
      const [old, current] = [1, 2];
      await deployment.stop(old);
      deployment.start(old, { checkout });
      await deployment.ready(old);
      const [cents, withMap] = [{ price: 19.99 }, { tags: new Map([['a', 1]]) }];
      const url = 'https://example.org/';

      await deployment.client(current).call('add', cents);
      await deployment.client(old).call('add', withMap);
      await deployment.client(old).call('addFrom', withMap, url);
      await assert.rejects(deployment.client(current).call('addFrom', withMap, url), /tags must be object/);
      await assert.rejects(deployment.client(current).call('addFrom', cents, url), /multiple of 0.01/);

      async function assertAgreed(): Promise<void> {
        for (const node of deployment.nodes) {
          assert.deepEqual(await deployment.client(node).call('items'), [cents, withMap, withMap]);
          assert.doesNotMatch(deployment.log(node), /diverged|differ/);
        }
      }
      await assertAgreed();
      await deployment.kill(...deployment.nodes);
      for (const node of deployment.nodes) deployment.start(node);
      for (const node of deployment.nodes) await deployment.ready(node);
      await assertAgreed();
    });
  });
});
