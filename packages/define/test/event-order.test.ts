import assert from 'node:assert/strict';
import { CoterieError } from '@coterie/sdk';
import { clientOn, defineEngine, event, table } from '@coterie/sdk/define';
import type { Link, LocalReads } from '../dist/client/host.js';
import { SystemHost } from '../dist/client/system-host.js';
import { EventId, RequestId, success, type QueryResult } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { started } from './defined-engines.js';

const counter = defineEngine({
  name: 'counter',
  durable: true,
  tables: { counts: table<number>() },
  events: { counted: event<number>() },
  commands: {
    add({ counts, emit }) {
      counts.set('n', (counts.get('n') ?? 0) + 1);
      emit('counted', counts.get('n')!);
    },
  },
  queries: { count: ({ counts }) => counts.get('n') ?? 0 },
});

describe('a listener', () => {
  it('gets onResync in the place of an event whose write fails while an earlier one is undecided', async () => {
    const c = await started([counter], { nodes: 5 });
    const heard: (number | 'resync')[] = [];
    const listener = c.use(counter, 5);
    listener.on('counted', (count) => heard.push(count));
    listener.onResync(() => heard.push('resync'));
    const writer = c.use(counter, 1, { timeout: 120_000 });
    await writer.add();
    await c.run(2000);

    // The second write reaches the disks but not node 4, and the third reaches neither.
    c.network.losses.push({ rate: 1, to: 4, kinds: ['message'] });
    const writes = [writer.add()];
    await c.run(50);
    for (const node of c.ids) c.disk(node).noSpace = true;
    writes.push(writer.add());
    await c.run(50);
    c.network.losses.pop();
    for (const node of c.ids) c.disk(node).noSpace = false;
    await Promise.all(writes);
    await writer.add();
    await c.run(1000);
    assert.deepEqual(heard, [1, 2, 'resync', 4]);
  });

  it('of a member reads no shared memory before the node has its subscription, also after a reconnection', async () => {
    const sent: number[] = [];
    let answer: (result: QueryResult) => void;
    let disconnect: (reason: Error) => void;
    const link: Link = {
      send(id, _, request) {
        sent.push(id);
        const { query } = request as { query: number };
        if (id === RequestId.query)
          setImmediate(() =>
            answer({ query, outcome: { kind: 'answered', answer: success(writeValue('node')) } }),
          );
      },
      ask: () => assert.fail(),
      on(id, _, handler) {
        if (id === EventId.result) answer = handler as typeof answer;
      },
      close: async () => undefined,
    };
    const reads: LocalReads = {
      resultOf: () => 'memory',
      run: (_line, _inline, done) => done({ kind: 'answered', answer: success(writeValue('memory')) }),
      close: () => undefined,
    };
    const host = new SystemHost((listener) => {
      disconnect = (reason) => listener.ended(reason);
      setImmediate(() => listener.opened(link));
    }, reads);
    await using client = clientOn(counter, host);
    const inline = client.withOptions({ inline: true });
    assert.equal(await client.count(), 'memory');

    client.on('counted', () => undefined);
    assert.deepEqual([await client.count(), await client.count()], ['node', 'memory']);
    assert.deepEqual(sent, [RequestId.listen, RequestId.query]);

    const reread = new Promise((resolve) => client.onResync(() => resolve(inline.count())));
    assert.equal(await inline.count(), 'memory');
    disconnect!(new CoterieError('COTERIE_E_CLIENT_LOST', 'closed'));
    assert.deepEqual([await reread, await inline.count()], ['node', 'memory']);
  });
});
