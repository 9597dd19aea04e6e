import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { writeValue } from '../dist/wire/values.js';
import { restart, started } from './defined-engines.js';
import { rawAnswers } from './raw-watches.js';

const wall = defineEngine({
  name: 'wall',
  durable: true,
  tables: { rows: table<number>() },
  commands: { put: ({ rows }, value: number) => void rows.set('a', value) },
  queries: {
    get: ({ rows }, _reader: number) => ({ value: rows.get('a') }),
    padded: ({ rows }, chars: number) => `${rows.get('a')}`.padEnd(chars),
    failing({ rows }) {
      if (rows.get('a') !== 0) throw new Error('no');
      return { value: 0 };
    },
  },
});

function collect<T, R = T>(
  results: AsyncIterable<T>,
  keep = (result: T) => result as unknown as R,
): (R | 'failed')[] {
  const seen: (R | 'failed')[] = [];
  (async () => {
    for await (const result of results) seen.push(keep(result));
  })().catch(() => seen.push('failed'));
  return seen;
}

describe('A result that several live queries of a client receive', () => {
  let c: SimulatedCluster;
  const values = (...all: number[]): object[] => all.map((value) => ({ value }));

  async function put(value: number): Promise<void> {
    await c.use(wall).put(value);
    // This is shorter than the pause after which the node retries a client that was behind.
    await c.run(50);
  }

  beforeEach(async () => {
    c = await started([wall], { nodes: 1 });
    await put(0);
  });

  it('reaches each of 200 loops after each write, although 200 copies would not fit into the connection', async () => {
    const client = c.use(wall);
    const seen = Array.from({ length: 200 }, () => collect(client.padded.watch(50_000), Number));
    await c.run(200);
    for (const value of [1, 2, 3]) await put(value);
    assert.deepEqual(new Set(seen.map(String)), new Set(['0,1,2,3']));
  });

  it('is a copy of its own for each loop of a program', async () => {
    const client = c.use(wall);
    const seen = [1, 1, 2].map((reader) => collect(client.get.watch(reader)));
    await c.run(200);
    assert.deepEqual(seen.flat(), values(0, 0, 0));
    assert.equal(new Set(seen.flat()).size, 3);
  });

  it('is not confused with a failure that is sent in between', async () => {
    const client = c.use(wall);
    const loops = [client.get.watch(1), client.failing.watch(), client.failing.watch(), client.get.watch(2)];
    const seen = loops.map((loop) => collect(loop));
    await c.run(200);
    await put(1);
    const failed = [...values(0), 'failed'];
    assert.deepEqual(seen, [values(0, 1), failed, failed, values(0, 1)]);
  });

  it('arrives if the loop for which it was sent in full has ended meanwhile', async () => {
    const program = c.nodes[0]!.connect(wall.service);
    const client = program.use(wall);
    const first = client.get.watch(1);
    const seen = collect(client.get.watch(1));
    await c.run(200);
    program.read(Infinity);
    await put(1);
    await first.return!();
    assert.deepEqual(seen, values(0));
    program.read(0);
    await c.run(200);
    assert.deepEqual(seen, values(0, 1));
  });

  it('is sent in full again after the last loop has ended, and on a new connection', async () => {
    const client = c.use(wall);
    const first = client.get.watch(1);
    await c.run(200);
    await first.return!();
    const seen = [1, 2].map((reader) => collect(client.get.watch(reader)));
    await c.run(200);
    await restart(c, 1);
    await c.run(5000);
    await put(1);
    assert.deepEqual(seen, [values(0, 1), values(0, 1)]);
  });

  it('is sent in full each time to a client of 0.1.11, which does not ask for repeats', async () => {
    const calls = [1, 1].map((reader) => writeValue(['get', reader]));
    const answers = [
      rawAnswers(c, wall.service, calls),
      rawAnswers(c, wall.service, calls, { readsRepeats: true }),
    ];
    await c.run(200);
    const full = '=j{"value":0}';
    assert.deepEqual(answers, [
      [full, full],
      [full, ''],
    ]);
  });
});
