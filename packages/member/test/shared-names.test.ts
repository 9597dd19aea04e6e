import assert from 'node:assert/strict';
import os from 'node:os';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { hostNames } from '@coterie/sdk/transport';
import { pretending } from '@coterie/test-support/pretend';
import { watchSharedNames } from '../dist/shared-names.js';

describe("The watch on the members' names", () => {
  const pretend = pretending();
  let addresses: string[];
  let lookups: string[];
  let refusals: Error[];

  beforeEach(() => {
    [addresses, lookups, refusals] = [['10.0.0.1'], [], []];
    mock.timers.enable({ apis: ['setTimeout'] });
    pretend(os, { networkInterfaces: () => ({ eth0: [{ address: '10.0.0.1', family: 'IPv4' }] }) });
    pretend(hostNames, {
      lookUp: (name: string) => (
        lookups.push(name),
        { addresses: Promise.resolve(addresses), began: performance.now() }
      ),
    });
  });
  afterEach(() => mock.timers.reset());

  const watch = (...names: (string | undefined)[]): (() => void) =>
    watchSharedNames(names.map((name) => ({ ring0_addr: name })) as never, (error) => refusals.push(error));

  async function lookupsWithin(ms: number): Promise<string[]> {
    mock.timers.tick(ms);
    await turn();
    return lookups.splice(0);
  }

  it('looks each name up after pauses that double up to a minute, and no address', async () => {
    watch('shop', 'shop', '10.0.0.9', undefined);
    for (const seconds of [1, 2, 4, 8, 16, 32, 60, 60])
      assert.deepEqual([await lookupsWithin(1000 * seconds - 1), await lookupsWithin(1)], [[], ['shop']]);
    assert.deepEqual(refusals, []);
  });

  it('refuses once when a name comes to stand for another host too', async () => {
    watch('shop');
    await lookupsWithin(1000);
    addresses.push('10.0.0.2');
    assert.deepEqual([await lookupsWithin(2000), await lookupsWithin(60_000)], [['shop'], []]);
    assert.match(refusals.join('\n'), /^[^\n]*10\.0\.0\.1, 10\.0\.0\.2[^\n]*$/);
  });

  it('neither refuses nor looks again after its end, even if a lookup was under way', async () => {
    watch('shop')();
    assert.deepEqual(await lookupsWithin(1000), []);
    for (addresses of [['10.0.0.1'], ['10.0.0.1', '10.0.0.2']]) {
      const end = watch('shop');
      mock.timers.tick(1000);
      end();
      assert.deepEqual([await lookupsWithin(0), await lookupsWithin(60_000), refusals], [['shop'], [], []]);
    }
  });
});
