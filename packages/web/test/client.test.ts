import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { refuseUnknownOptions } from '@coterie/sdk/portable';
import { clientOf, idOf, idsOf, removeAll } from '../dist/client.js';
import { isSet, numberOf } from '../dist/options.js';
import { failure, Replica, twoReplicas } from './replicas.js';
import { times, web } from './running.js';

describe('The client of the stores', () => {
  const site = twoReplicas();

  it('is shared by the stores of one node', () => {
    assert.equal(clientOf(site.here.node), clientOf(site.here.node));
    assert.notEqual(clientOf(site.here.node), clientOf(site.there.node));
  });

  it('refuses options or a URL in place of the member', () => {
    const options = ['prefix', 'ttl', 'exact', 'maxBytes', 'client', 'sendCommand', 'url'];
    for (const first of [...options.map((name) => ({ [name]: undefined })), 'redis://cache', null])
      assert.throws(() => clientOf(first as never), /the options are the second argument/);
  });

  it('fails at once if the member lacks the engine', () => {
    const use = mock.fn((_engine: unknown) => assert.fail('no such engine'));
    assert.throws(() => clientOf({ ...site.here.node, use }), /no such engine/);
    assert.equal(use.mock.calls[0]!.arguments[0], web);
  });

  it('opens its connections when the member is ready, and ignores a failure to do so', async () => {
    let becomeReady!: () => void;
    const replica = new Replica(site.here.engine, new Promise((resolve) => (becomeReady = resolve)));
    replica.intercept = () => failure('COTERIE_E_CALL_TIMEOUT');
    await turn();
    assert.deepEqual(replica.takeCalls(), []);
    becomeReady();
    await turn();
    assert.deepEqual(replica.takeCalls(), ['remove', 'session']);
  });

  it('makes the calls that waited for the promise of a member, in their order and with their options', async () => {
    const { node, engine } = site.here;
    const { call } = engine;
    const withOptions = mock.fn((_options: object) => ({ call }));
    Object.assign(clientOf(node), { call, withOptions });
    const client = clientOf(Promise.resolve(node));
    const hits = await Promise.all([client.reserveHits(' a', 1000, 0), client.reserveHits(' a', 1000, 0)]);
    assert.deepEqual([hits[0].next, hits[1].next], [1, 2]);
    assert.equal((await client.withOptions({ linearizable: true }).counted(' a'))?.used, 2);
    assert.deepEqual(withOptions.mock.calls[0]!.arguments, [{ linearizable: true }]);
  });

  it('fails each call with the error of join, which is no unhandled rejection before that', async () => {
    const client = clientOf(failure('COTERIE_E_UDP_PORT'));
    const linearizable = client.withOptions({ linearizable: true });
    await turn();
    for (const each of [client, linearizable]) await assert.rejects(each.session(' a'), /UDP_PORT/);
  });

  it('fails a call after 5 s if the node does not answer', async () => {
    const open = (): Duplex => new Duplex({ read: () => undefined, write: () => undefined });
    const client = clientOf({
      ...site.here.node,
      open: Object.assign(open, { member: site.here.node }),
    } as never);
    const outcomes: unknown[] = [];
    let code: unknown;
    mock.timers.enable({ apis: ['setTimeout'] });
    try {
      client.remove('hits', ' a').catch((error: { code: string }) => (code = error.code));
      for (const ms of [0, 4999, 1]) {
        site.now += ms;
        mock.timers.tick(ms);
        await turn();
        outcomes.push(code);
      }
    } finally {
      await client.close();
      mock.timers.reset();
    }
    assert.deepEqual(outcomes, [undefined, undefined, 'COTERIE_E_CALL_TIMEOUT']);
  });

  it('lists and removes all pages of rows', async () => {
    const { engine } = site.here;
    const count = async (): Promise<number> => {
      const ids = new Set<string>();
      for await (const id of idsOf((after) => engine.cachedIds('a ', after)))
        assert.ok(!ids.has(id) && ids.add(id));
      return ids.size;
    };
    await times(51, (at) => engine.setCached(`a ${at}`, ['', ''], 60_000, 1e9));
    assert.equal(await count(), 51);
    await removeAll(engine, 'cache', 'a ');
    assert.equal(await count(), 0);
  });
});

describe('The id of a row', () => {
  it('begins with a prefix that no other scope shares', () => {
    assert.deepEqual(
      [idOf('a'), idOf('a b', 'c'), idOf('a', 'b c'), idOf('#', 7)],
      ['a ', 'a%20b c', 'a b c', '%23 7'],
    );
  });

  it('contains a key of up to 200 characters, and a digest of the whole key if that is longer', () => {
    const key = 'x'.repeat(200);
    assert.equal(idOf('', key), ` ${key}`);
    assert.equal(idOf('', `${key}y`), ` ${key}eFLO0vz847mmLH6s4HOlX8lUTkaSWlJnVvr1dOI78Wc`);
  });
});

describe('The options of the stores', () => {
  it('must have exactly a known name', () => {
    refuseUnknownOptions({ ttl: 1 }, ['prefix', 'ttl']);
    for (const name of ['TTL', 'tt', 'ttls'])
      assert.throws(
        () => refuseUnknownOptions({ ttl: 1, [name]: 1 }, ['prefix', 'ttl']),
        /is not one of prefix, ttl/,
      );
  });

  it('take a number also as a string, but take nothing else for a number', () => {
    assert.deepEqual([1.5, '1.5', ' 2 '].map(numberOf), [1.5, 1.5, 2]);
    for (const value of ['', ' ', '2s', null, true, [1]]) assert.equal(numberOf(value), NaN);
  });

  it('take the string "false" of an environment variable as false', () => {
    assert.deepEqual([true, 'true', 1, 'false', '', undefined].map(isSet), [
      true,
      true,
      true,
      false,
      false,
      false,
    ]);
  });
});
