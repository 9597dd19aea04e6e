import assert from 'node:assert/strict';
import os from 'node:os';
import timers, { setImmediate as turn } from 'node:timers/promises';
import { hostNames } from '@coterie/sdk/transport';
import { pretending } from '@coterie/test-support/pretend';
import { awaitOwnName, watchSharedNames } from '../dist/shared-names.js';

const [HERE, OTHER] = ['10.0.0.1', '10.0.0.2'];
const SHOP = { nodeid: 1, ring0_addr: 'shop' };

describe("The members' names", () => {
  const pretend = pretending();
  let addresses: string[];
  let lookups: string[];
  let heard: string[];
  let end: AbortController;
  let pause: { leftMs: number; end(): void } | undefined;

  beforeEach(() => {
    [addresses, lookups, heard, end] = [[HERE], [], [], new AbortController()];
    pause = undefined;
    // In Node.js 24, the mocked timers of node:test stop working once a signal has aborted after its timer has fired.
    pretend(timers, {
      setTimeout: (leftMs: number, _: unknown, { signal }: { signal: AbortSignal }) =>
        new Promise<void>((resolve, reject) => {
          pause = { leftMs, end: resolve };
          signal.onabort = () => reject(signal.reason as Error);
        }),
    });
    pretend(os, { networkInterfaces: () => ({ eth0: [{ address: HERE, family: 'IPv4' }] }) });
    pretend(hostNames, {
      lookUp: (name: string) => (
        lookups.push(name),
        { addresses: Promise.resolve(addresses), began: performance.now() }
      ),
    });
  });
  afterEach(() => end.abort());

  function watch(names: readonly string[] = ['shop'], ownId = 1): void {
    const nodes = names.map((name, at) => ({ nodeid: at + 1, ring0_addr: name }));
    const start = { addresses: [HERE], resolved: new Map([['shop', addresses]]) };
    const events = {
      conflict: ({ message }: Error) => heard.push(`conflict: ${message}`),
      replaced: ({ message }: Error) => heard.push(`replaced: ${message}`),
    };
    void watchSharedNames(
      nodes,
      ownId,
      start,
      (level, line) => heard.push(`${level}: ${line}`),
      events,
      end.signal,
    );
  }

  async function lookupsWithin(ms: number): Promise<string[]> {
    if (pause !== undefined && (pause.leftMs -= ms) <= 0) pause.end();
    await turn();
    return lookups.splice(0);
  }

  /** Lets one lookup find each of these lists, and returns the kinds of what the node has heard. */
  async function after(...lists: string[][]): Promise<string[]> {
    for (addresses of lists) await lookupsWithin(10_000);
    return heard.map((line) => line.split(':')[0]!);
  }

  it('are looked up after pauses that double up to ten seconds, and addresses are not', async () => {
    watch(['shop', 'shop', '10.0.0.9']);
    for (const seconds of [1, 2, 4, 8, 10, 10])
      assert.deepEqual([await lookupsWithin(1000 * seconds - 1), await lookupsWithin(1)], [[], ['shop']]);
    assert.deepEqual(heard, []);
  });

  it('cause one warning, and a lookup in each second, while a later replica shares them', async () => {
    watch();
    assert.deepEqual(await after([HERE], [HERE, OTHER], [HERE, OTHER]), ['warn']);
    assert.match(heard[0]!, /10\.0\.0\.1, 10\.0\.0\.2.*discover/);
    assert.deepEqual(await lookupsWithin(1000), ['shop']);
  });

  it('end the old replica once they have passed to the replica that has waited', async () => {
    watch();
    assert.deepEqual(await after([HERE, OTHER], [OTHER]), ['warn', 'replaced']);
    assert.deepEqual(await lookupsWithin(10_000), []);
  });

  it('end no replica after an aborted rollout, a failed lookup or an outdated answer', async () => {
    watch();
    assert.deepEqual(await after([HERE, OTHER], [HERE], [OTHER], [HERE], [HERE, OTHER], [], [HERE]), [
      'warn',
      'warn',
    ]);
  });

  const times = (count: number, list: string[]): string[][] => Array.from({ length: count }, () => list);

  it('stop a replica at once if five lookups, a second apart, have found its name only elsewhere', async () => {
    watch();
    assert.deepEqual(await after([HERE], [HERE], [OTHER]), []);
    for (let more = 0; more < 3; more++) assert.deepEqual([await lookupsWithin(1000), heard], [['shop'], []]);
    assert.deepEqual(await after([OTHER]), ['conflict']);
    assert.match(heard[0]!, /shop now stands only for 10\.0\.0\.2/);
  });

  it('stop no replica on a lookup that fails or finds nothing, but count on after it', async () => {
    watch();
    assert.deepEqual(await after(...times(70, []), ...times(4, [OTHER]), ...times(70, [])), []);
    const { lookUp } = hostNames;
    pretend(hostNames, { lookUp: () => assert.fail('the resolver is broken') });
    assert.deepEqual(await after(...times(70, [OTHER])), []);
    pretend(hostNames, { lookUp });
    assert.deepEqual(await after([OTHER]), ['conflict']);
  });

  it('stop no replica whose name returns in time', async () => {
    watch();
    assert.deepEqual(await after(...times(4, [OTHER]), [HERE], ...times(4, [OTHER]), [HERE]), []);
  });

  it('stop no replica whose name has never led to it, as behind NAT', async () => {
    addresses = [OTHER];
    watch();
    assert.deepEqual(await after(...times(70, [OTHER]), ...times(70, ['10.0.0.3'])), []);
  });

  it("stop no replica if another member's name leaves its host", async () => {
    watch(['shop', HERE], 2);
    assert.deepEqual(await after(...times(70, [OTHER])), []);
  });

  it('stop no replica whose interface is down, or of whose name only one address family is found', async () => {
    addresses = [HERE, 'fd00::1'];
    watch();
    assert.deepEqual(await after(...times(70, ['fd00::1'])), []);
    pretend(os, { networkInterfaces: () => ({}) });
    assert.deepEqual(await after(...times(70, [HERE])), []);
  });

  it('stop a replica only after a minute if a cache may still hold the address of its predecessor', async () => {
    addresses = [OTHER];
    watch();
    assert.deepEqual(await after([HERE], ...times(59, [OTHER])), []);
    assert.deepEqual(await after([OTHER]), ['conflict']);
  });

  for (const gap of [[], [OTHER]]) {
    it(`stop a replica if they are shared just after a lookup has found [${gap.join()}]`, async () => {
      watch();
      assert.deepEqual(await after(gap, [HERE, OTHER], [HERE, OTHER]), ['conflict']);
    });

    it(`stop a replica if they are shared just after its start has found [${gap.join()}]`, async () => {
      addresses = gap;
      watch();
      assert.deepEqual(await after([HERE, OTHER]), ['conflict']);
    });
  }

  it('cause nothing after the end of the watch, even if a lookup was under way', async () => {
    watch();
    addresses = [HERE, OTHER];
    pause!.end();
    end.abort();
    await lookupsWithin(0);
    assert.deepEqual([await lookupsWithin(10_000), heard], [[], []]);
  });

  it('let a waiting replica take over after three lookups in a row that have found only its host', async () => {
    void awaitOwnName(SHOP, end.signal).then(() => heard.push('free'));
    for (const gap of [[HERE, OTHER], [OTHER], []]) assert.deepEqual(await after([HERE], [HERE], gap), []);
    assert.deepEqual(await after([HERE], [HERE], [HERE]), ['free']);
  });
});
