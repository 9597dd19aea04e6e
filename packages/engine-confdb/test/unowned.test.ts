import assert from 'node:assert/strict';
import { ValueType, value, type Client, type DatabaseValue } from '@coterie/sdk';
import { requestHandlers } from '@coterie/sdk/host';
import type { StreamServer } from '@coterie/test-support';
import * as lib from '../dist/client-wire.js';
import { ConfdbClient } from '../dist/client.js';
import { CmapEngine } from '../dist/cmap.js';
import { ObjectClient } from '../dist/objects-client.js';
import { ObjectsEngine } from '../dist/objects.js';
import { ReplicatedMap } from '../dist/replicated-map.js';
import { FakeNode } from './ports.js';
import { serve } from './serve.js';

const MASK = value.string('(redacted)');
const LONG = 'n'.repeat(240);

for (const readOnly of [true, false])
  describe(`The values of an unknown section, for a client that ${readOnly ? 'may only read' : 'may write'},`, () => {
    const seen = (stored: DatabaseValue): DatabaseValue => (readOnly ? MASK : stored);
    const [first, second] = [value.string('hunter2'), value.u32(1234)];
    const are = readOnly ? 'are masked' : 'are shown';
    let node: FakeNode;
    let server: StreamServer | undefined;

    async function serving(engine: CmapEngine | ObjectsEngine): Promise<{ runDir: string }> {
      const handlers = requestHandlers(engine instanceof CmapEngine ? CmapEngine : ObjectsEngine);
      server = await serve({
        nodeId: 1,
        engine,
        rawRequest(client: Client, id, body) {
          const { codec, method } = handlers.find((each) => each.id === id)!;
          const decoded = codec.decode(body, 0, body.byteLength);
          if (decoded.ok)
            Reflect.get(engine, method).call(engine, decoded.value, Object.assign(client, { readOnly }));
          return decoded.ok;
        },
      });
      return { runDir: server.runDir };
    }

    beforeEach(() => {
      node = new FakeNode();
      for (const name of ['billing', 'config.pin', LONG.slice(0, 200)])
        node.database.set(`runtime.config.unowned.${name}`, value.u8(1));
      for (const key of ['billing.password', 'billings.name', 'config.pin', 'config.state', `${LONG}.pin`])
        node.database.set(key, first);
    });

    afterEach(async () => {
      await server?.[Symbol.asyncDispose]();
      server = undefined;
    });

    it(`${are} in get, and other values are shown`, async () => {
      await using client = await ConfdbClient.connect(await serving(node.engine));
      for (const key of ['billing.password', 'config.pin', `${LONG}.pin`])
        assert.deepEqual(await client.get(key), seen(first), key);
      for (const key of ['billings.name', 'config.state'])
        assert.deepEqual(await client.get(key), first, key);
      assert.equal(await client.get('billing.missing'), undefined);
    });

    it(`${are} in the type and the length that an iterator reports`, () => {
      node.database.set('billing.password', second);
      const client = Object.assign(node.connect(), { readOnly });
      node.request(client, lib.MapRequest.iterate, lib.Key, { key: 'billing.' });
      const handle = Number(client.answer().view.getBigUint64(24, true));
      node.request(client, lib.MapRequest.next, lib.Handle, { handle });
      const { view } = client.answer();
      const item = lib.Item.decode(view, 24, view.byteLength - 24);
      const expected = readOnly
        ? { length: 11, type: ValueType.string }
        : { length: 4, type: ValueType.uint32 };
      assert.deepEqual(item.ok && item.value, { key: 'billing.password', ...expected });
    });

    it(`${are} in the old and new values of a tracker`, async () => {
      await using client = await ConfdbClient.connect(await serving(node.engine));
      const changes = await client.track('billing.', { prefix: true });
      node.database.set('billing.password', second);
      node.database.delete('billing.password');
      for (const expected of [
        [seen(first), seen(second)],
        [seen(second), undefined],
      ]) {
        const { value: change } = await changes.next();
        assert.deepEqual([change?.old, change?.value], expected);
      }
    });

    it(`${are} in the keys and the trackers of objects`, async () => {
      const engine = new ObjectsEngine(node.database, new ReplicatedMap(node.database), undefined);
      await using client = await ObjectClient.connect(await serving(engine));
      const billing = (await client.root.find('billing').next()).value!;
      assert.deepEqual(await billing.get('password'), seen(first));
      assert.deepEqual((await billing.keys().next()).value, { name: 'password', value: seen(first) });
      const changes = await billing.track();
      node.database.set('billing.pin', second);
      node.database.delete('billing.password');
      for (const expected of [second, first]) {
        const { value: change } = await changes.next();
        assert.deepEqual(change && 'value' in change && change.value, seen(expected));
      }
    });
  });
