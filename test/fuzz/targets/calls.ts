import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { defineEngine, event, table } from '@coterie/sdk/define';
import { cluster, type Prng, type SimulatedClient, type SimulatedCluster } from '@coterie/testkit';
import type * as values from '../../../packages/define/dist/wire/values.js';
import type * as wire from '../../../packages/define/dist/wire/index.js';
import type * as layout from '../../../packages/define/dist/wire/layout.js';
import { cpuMs } from '../cpu-time.js';
import { mutateJson } from '../mutate-json.js';
import { privateModule } from '../private-module.js';
import { decoder, type Target } from '../target.js';

const { readValue, writeValue } = await privateModule<typeof values>('define', 'wire/values');
const { EventId, RequestId, isSuccess } = await privateModule<typeof wire>('define', 'wire/index');
const { Slots } = await privateModule<typeof layout>('define', 'wire/layout');

const samples = [
  { rank: 1, tags: ['a', null] },
  { rank: 2, at: new Date(5), bytes: Buffer.of(1, 2), big: 7n },
  new Map<unknown, unknown>([
    [1, new Set([NaN, undefined])],
    ['b', Object.assign(Object.create(null), { c: 1 })],
  ]),
];
/** The types of the serialiser, also those that calls must not contain. */
const tags = [
  'Leaf',
  'Map',
  'Set',
  'BigInt',
  'null',
  'Object',
  'RegExp',
  'Date',
  'URL',
  'Uint8Array',
  'ArrayBuffer',
  'DataView',
].map((tag) => `"${tag}"`);
const puts = samples.map((sample) => writeValue(['put', 'key', sample]));

export const callValues: Target = decoder({
  name: 'values',
  about: 'serialised arguments of calls',
  inputs: 1_000_000,
  expected: ['taken', 'refused'],
  generate: (random) => mutateJson(random, random.pick(puts), tags),
  decode(input) {
    let value: unknown;
    try {
      value = readValue(Buffer.from(input).toString());
    } catch {
      return 'refused';
    }
    // A command may keep its arguments, so they have to survive a snapshot.
    const line = writeValue(value);
    assert.equal(writeValue(readValue(line)), line);
    assert.doesNotMatch(line, /[\n\t]/);
    assert.deepEqual(Object.keys(Object.prototype), []);
    return 'taken';
  },
});

const engine = defineEngine({
  name: 'with-tables',
  tables: { rows: table<{ rank: number }>({ indexes: ['rank'] }) },
  events: { changed: event<string>() },
  expose: { calls: ['put', 'get'] },
  schemas: { put: true, get: true },
  internal: { expire: ({ rows }, key: string) => rows.delete(key) },
  commands: {
    put({ rows, emit }, key: string, row: { rank: number }) {
      rows.set(key, row);
      emit('changed', key);
    },
    later: ({ after }, ms: number, key: string) => after(ms, 'expire', key),
  },
  queries: { get: ({ rows }, key: string) => rows.get(key) },
});

const commands = [
  ...puts,
  puts.join('\n'),
  `@"once"\t${puts[0]}`,
  `@["until",1800000000000]\t${puts[0]}`,
  `%j{"id":"ada"}\t${puts[0]}`,
  `%j{"id":"ada"}\t@"once"\t${puts[0]}`,
  'j["later",5,"key"]',
  'j["migrate"]',
  'j["$retry",1]',
  'j["$drop",1]',
  'j["$repair",{"kind":"set","table":"rows","key":"key","row":1,"create":true}]',
  'j["$repair",{"kind":"load","table":"rows","rows":[["key",1,0]],"replace":true}]',
  'j["$repair",{"kind":"drop","table":"rows"}]',
];
const requests: readonly (readonly [id: number, text: string])[] = [
  ...commands.map((text) => [RequestId.calls, text] as const),
  [RequestId.query, 'j["get","key"]'],
  [RequestId.query, '^j["get","key"]'],
  [RequestId.watch, 'j["get","key"]'],
  [RequestId.watch, '%j{"id":"ada"}\tj["get","key"]'],
  [RequestId.listen, 'changed'],
  [RequestId.scan, '\t"key"'],
  [RequestId.inspect, 'j{"kind":"find","table":"rows","where":{"key":1},"limit":2}'],
  [RequestId.inspect, 'j{"kind":"try","table":"rows","rows":[["key",1,0]]}'],
  [RequestId.inspect, 'j{"kind":"snapshot","table":"rows"}'],
  [RequestId.inspect, 'j{"kind":"read","part":"pages"}'],
  [RequestId.attach, '"caller"'],
  [RequestId.leave, ''],
];
/** For `first` and `second`. Any other index stands for the number that a correct client would send. */
const NUMBERS = [0, 1, 2, 1025, 2 ** 32, Number.MAX_SAFE_INTEGER - 1024, Number.MAX_SAFE_INTEGER];
/** In front of the text: the request, and the indexes of `first` and `second`. */
const HEAD_BYTES = 3;
/** After so many the client connects again: a caller that has left, or has skipped all numbers, is only refused. */
const INPUTS_PER_SESSION = 16;

function generate(random: Prng): Uint8Array {
  const [id, text] = random.pick(requests);
  const head = Buffer.of(id, random.below(64), random.below(64));
  return Buffer.concat([head, mutateJson(random, text, tags)]);
}

/** The engine still serves a correct client, and a node that restarts gets the state that both had. */
async function mustServe(pair: SimulatedCluster): Promise<void> {
  for (const restarted of [false, true]) {
    await pair.settled();
    await pair.run(1500);
    const [writer, reader] = [pair.use(engine, 1), pair.use(engine, 2)];
    const row = { rank: Number(restarted) };
    await writer.call('put', 'probe', row);
    assert.deepEqual(await reader.withOptions({ linearizable: true }).call('get', 'probe'), row);
    await Promise.all([writer.close(), reader.close()]);
    const [first, second] = pair.nodes.map((node) =>
      inspect(node.engine<{ state: object }>(engine.engine).state, { depth: null, maxArrayLength: null }),
    );
    assert.equal(second, first);
    for (const { log } of pair.nodes)
      assert.deepEqual(
        log.filter((line) => /diverged|suspended/.test(line)),
        [],
      );
    for (const {
      executive: { database },
    } of pair.nodes)
      assert.equal(Number(database.get(`stats.${engine.name}.failures`)?.value), 0);
    if (!restarted) pair.restart(2);
  }
}

export const engineCalls: Target = {
  name: 'calls',
  about: 'requests to an engine of defineEngine',
  inputs: 200_000,
  length: 400,
  stateless: false,
  expected: ['answered', 'failed'],
  async play(source) {
    const pair = cluster({ nodes: 2, plugins: [engine] });
    pair.start();
    await pair.settled();
    let outcome = '';
    let program: SimulatedClient | undefined;
    const attach = (caller: string): SimulatedClient => {
      const client = pair.node(1).connect(engine.service);
      client.onFrame = ({ kind, id, body }) => {
        if (kind !== 'event') return;
        const lines = Slots.decode(body, 0, body.byteLength);
        assert.ok(lines.ok, 'an event cannot be read');
        if (id === EventId.answers) outcome = isSuccess(lines.value.text) ? 'answered' : 'failed';
      };
      client.request(RequestId.attach, Slots, { first: 0, second: 0, text: caller });
      return client;
    };
    for (let count = 0, input; (input = source.next(generate)) !== undefined; count++) {
      if (count % INPUTS_PER_SESSION === 0) {
        program?.disconnect();
        program = attach(`caller ${count}`);
        await pair.run(5);
      }
      const [id = 0, first = 0, second = 0] = input;
      // Leaves room for the lines of a batch.
      const next = 1 + 4 * count;
      const text = Buffer.from(input.subarray(HEAD_BYTES)).toString();
      outcome = 'other';
      // The time limit of handlers waits for a thread, so elapsed time would measure the load of the machine.
      const began = cpuMs();
      program!.request(id, Slots, {
        first: NUMBERS[first] ?? next,
        second: NUMBERS[second] ?? next,
        text,
      });
      await pair.run(2);
      source.took(cpuMs() - began, outcome);
    }
    await mustServe(pair);
  },
};
