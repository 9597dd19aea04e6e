import assert from 'node:assert/strict';
import { CsError, ValueType } from '@coterie/sdk';
import { Channel, ServiceError } from '@coterie/sdk/client';
import { pretending } from '@coterie/test-support/pretend';
import { ConfdbClient, type ConfdbClientOptions } from '../dist/client.js';
import { MapNumber, MapRequest, MUST_BE_CURRENT } from '../dist/client-wire.js';

describe('A read of the database', () => {
  const pretend = pretending();
  let requests: unknown[];
  /** The errors with which the node answers the next reads. */
  let errors: CsError[];

  beforeEach(() => {
    [requests, errors] = [[], []];
    async function ask(_id: number, _: unknown, { guard, length }: { guard: Uint8Array; length: number }) {
      assert.equal(length, 16_385);
      requests.push(guard[0] === MUST_BE_CURRENT ? 'current' : 'any');
      if (errors.length > 0) throw new ServiceError('COTERIE_E_CLIENT_REQUEST', errors.shift()!, 'refused');
      return { type: ValueType.binary, value: Uint8Array.of(7) };
    }
    async function open(_: unknown, { prepare }: { prepare(connection: object): Promise<void> }) {
      await prepare({ call: (id: number, _: unknown, request: object) => requests.push([id, request]) });
      return { ask };
    }
    pretend(Channel, { open });
  });

  async function requestsOf(key: string, options: ConfdbClientOptions = {}): Promise<unknown[]> {
    const found = await (await ConfdbClient.connect(options)).get(key);
    assert.deepEqual([...(found!.value as Uint8Array)], [7]);
    return requests.splice(0);
  }

  it('asks for a current value only below `cluster.`', async () => {
    assert.deepEqual(await requestsOf('cluster.a'), ['current']);
    for (const key of ['clusters.a', 'my.cluster.a']) assert.deepEqual(await requestsOf(key), ['any']);
  });

  it('accepts any value with the option `stale`, and among the statistics', async () => {
    assert.deepEqual(await requestsOf('cluster.a', { stale: false }), ['current']);
    assert.deepEqual(await requestsOf('cluster.a', { stale: true }), ['any']);
    const selection = [MapRequest.selectMap, { map: MapNumber.stats }];
    assert.deepEqual(await requestsOf('cluster.a', { map: 'stats' }), [selection, 'any']);
  });

  it('asks again, and still for a current value, while the node is not current', async () => {
    errors = [CsError.TRY_AGAIN];
    assert.deepEqual(await requestsOf('cluster.a'), ['current', 'current']);
  });

  it('finds nothing for a missing key', async () => {
    errors = [CsError.NOT_EXIST];
    assert.equal(await (await ConfdbClient.connect()).get('cluster.a'), undefined);
  });
});
