import assert from 'node:assert/strict';
import { MemoryDatabase } from '../dist/index.js';
import { value, type DatabaseValue, type LinkStatus, type Transport } from '@coterie/contract';
import { ManualTime } from '@coterie/test-support';
import type { Totem } from '@coterie/totem';
import { CounterRegistry } from '../dist/counters.js';
import { Statistics } from '../dist/statistics.js';

/** The daemon's counters, in the hands of the test. */
class Daemon {
  readonly database = new MemoryDatabase((error) => assert.fail(String(error)));
  readonly time = new ManualTime();
  readonly ring = new Map([
    ['srp.mcast_tx', 10],
    ['srp.continuous_gather', 3],
    ['pg.msg_reserved', 4],
  ]);
  readonly transport = new Map([['tx_packets', 20]]);
  links: LinkStatus[] = [];
  details = new Map<string, DatabaseValue>();
  detailsCleared = 0;
  readonly counters = new CounterRegistry();
  readonly connections = { closings: 30, refreshed: 0, cleared: 0 };
  stallsCleared = 0;
  readonly statistics = new Statistics(this.time, {
    database: this.database,
    totem: { counters: () => this.ring } as unknown as Totem,
    transport: {
      ...{ counters: () => this.transport, links: () => this.links },
      ...{ statistics: () => this.details, clearStatistics: () => void this.detailsCleared++ },
    } as unknown as Transport,
    router: { dropped: { size: 40 }, traffic: () => [] },
    counters: this.counters,
    clients: () => 2,
    connections: {
      closings: this.connections.closings,
      refresh: () => void this.connections.refreshed++,
      clear: () => void this.connections.cleared++,
    },
    stalls: { clear: () => void this.stallsCleared++ },
  });

  constructor() {
    this.counters.at('stats.cpg.mcast_refused').value = 50;
    this.statistics.start();
  }

  get(key: string): unknown {
    return this.database.get(`stats.${key}`)?.value;
  }

  clear(what: string): void {
    this.database.set(`stats.clear.${what}`, value.u8(1));
    assert.equal(this.database.get(`stats.clear.${what}`), undefined, 'the key itself is not kept');
  }

  /** What is shown of one counter each of ring, transport, connections, dropped messages and an engine. */
  get shown(): readonly unknown[] {
    const keys = ['srp.mcast_tx', 'transport.tx_packets', 'ipcs.global.closed'];
    return [...keys, 'service.dropped.size', 'cpg.mcast_refused'].map((key) => Number(this.get(key)));
  }
}

describe('statistics without a listener', () => {
  it('are collected only for a read, and at most once a second', () => {
    const daemon = new Daemon();
    daemon.ring.set('srp.mcast_tx', 11);
    daemon.time.advance(5000);
    daemon.database.get('totem.token');
    assert.equal(daemon.connections.refreshed, 0);
    assert.ok(daemon.database.keys().includes('stats.srp.mcast_tx'));
    assert.equal(daemon.get('srp.mcast_tx'), 11n);
    assert.equal(daemon.connections.refreshed, 1);
  });

  for (const key of ['', 'stats.srp.mcast_tx'])
    for (const method of ['track', 'onChange'])
      it(`are collected each second after ${method}('${key}'), which gets only later changes`, () => {
        const { database, ring, time } = new Daemon();
        const changed: string[] = [];
        if (method === 'track') database.track(key, true, (change) => changed.push(change.key));
        else database.onChange([key], (keys) => changed.push(...keys));
        time.advance(1000);
        assert.equal(changed.length, 0);
        ring.set('srp.mcast_tx', 11);
        time.advance(1000);
        assert.deepEqual(changed, ['stats.srp.mcast_tx']);
      });
});

describe('the state of the links', () => {
  it('is in the database, with the ways to members and why one is down', () => {
    const daemon = new Daemon();
    const shown = () =>
      [...daemon.database.keys('runtime.links.')].map((key) => [key, daemon.database.get(key)?.value]);
    const address = '192.0.2.1';
    const peer = { nodeId: 7, address: '192.0.2.7', up: false, reason: 'connecting' };
    daemon.links = [{ link: 0, address, up: true, reason: undefined, peers: [peer] }];
    daemon.statistics.refresh();
    assert.deepEqual(Object.fromEntries(shown()), {
      'runtime.links.0.address': address,
      'runtime.links.0.up': 1,
      'runtime.links.0.peers.7.address': '192.0.2.7',
      'runtime.links.0.peers.7.up': 0,
      'runtime.links.0.peers.7.reason': 'connecting',
    });
    const measured = { ...peer, up: true, reason: undefined, latency: 0.2504, mtu: 1409 };
    daemon.links = [{ link: 1, address, up: true, reason: undefined, peers: [measured] }];
    daemon.statistics.refresh();
    assert.deepEqual(Object.fromEntries(shown()), {
      'runtime.links.1.address': address,
      'runtime.links.1.up': 1,
      'runtime.links.1.peers.7.address': '192.0.2.7',
      'runtime.links.1.peers.7.up': 1,
      'runtime.links.1.peers.7.latency_us': 250,
      'runtime.links.1.peers.7.mtu': 1409,
    });
    daemon.links = [{ link: 0, address, up: false, reason: 'port_down' }];
    daemon.statistics.refresh();
    assert.deepEqual(Object.fromEntries(shown()), {
      'runtime.links.0.address': address,
      'runtime.links.0.up': 0,
      'runtime.links.0.reason': 'port_down',
    });
  });
});

describe('statistics', () => {
  it('come into the database once a second, with the types of corosync', () => {
    const daemon = new Daemon();
    assert.deepEqual(daemon.shown, [10, 20, 30, 40, 50]);
    assert.deepEqual(daemon.database.get('stats.srp.mcast_tx'), value.u64(10n));
    assert.deepEqual(daemon.database.get('stats.pg.msg_reserved'), value.u32(4));
    daemon.ring.set('srp.mcast_tx', 11);
    daemon.time.advance(999);
    assert.equal(daemon.get('srp.mcast_tx'), 10n);
    daemon.time.advance(1);
    assert.equal(daemon.get('srp.mcast_tx'), 11n);
    assert.ok(daemon.connections.refreshed >= 2);
    daemon.statistics.stop();
    daemon.ring.set('srp.mcast_tx', 12);
    daemon.time.advance(5000);
    assert.equal(daemon.get('srp.mcast_tx'), 11n);
  });

  it('are those of the transport, too, under its names and with its types, as long as it has them', () => {
    const daemon = new Daemon();
    const key = 'stats.knet.node2.link0.connected';
    daemon.details.set('knet.node2.link0.connected', value.u8(1)).set('no key', value.u8(1));
    daemon.statistics.refresh();
    assert.deepEqual(daemon.database.get(key), value.u8(1));
    daemon.details = new Map([['knet.node2.link0.connected', value.u8(0)]]);
    daemon.statistics.refresh();
    assert.deepEqual(daemon.database.get(key), value.u8(0));
    daemon.details = new Map();
    daemon.statistics.refresh();
    assert.equal(daemon.database.get(key), undefined);
    for (const what of ['totem', 'knet', 'all']) daemon.clear(what);
    assert.equal(daemon.detailsCleared, 2);
  });

  it('continue where a plugin counts what no key or no number can hold', () => {
    const daemon = new Daemon();
    daemon.counters.at('stats.cpg.of group a').value = 1;
    for (const [name, count] of Object.entries({ nan: NaN, infinite: Infinity, huge: 1e30 }))
      daemon.counters.at(`stats.cpg.${name}`).value = count;
    daemon.transport.set('rx dropped', 1);
    daemon.counters.at('stats.cpg.last').value = 1;
    daemon.time.advance(1000);
    assert.equal(daemon.get('cpg.last'), 1n);
    assert.equal(daemon.get('cpg.nan'), 0n);
  });

  it('suspect a firewall when the fourth attempt at a ring has begun', () => {
    const daemon = new Daemon();
    const suspected = () => daemon.database.get('stats.srp.firewall_enabled_or_nic_failure');
    assert.deepEqual(suspected(), value.u8(0));
    daemon.ring.set('srp.continuous_gather', 4);
    daemon.statistics.refresh();
    assert.deepEqual(suspected(), value.u8(1));
    daemon.ring.set('srp.continuous_gather', 0);
    daemon.statistics.refresh();
    assert.deepEqual(suspected(), value.u8(0));
  });

  const cleared: readonly [what: string, left: readonly number[], connections: number, stalls: number][] = [
    ['totem', [0, 20, 30, 40, 50], 0, 0],
    ['knet', [10, 0, 30, 40, 50], 0, 0],
    ['ipc', [10, 20, 0, 40, 50], 1, 0],
    ['schedmiss', [10, 20, 30, 40, 50], 0, 1],
    ['all', [0, 0, 0, 40, 50], 1, 1],
    ['nonsense', [10, 20, 30, 40, 50], 0, 0],
  ];
  for (const [what, left, connections, stalls] of cleared) {
    it(`are counted anew after stats.clear.${what}, where that is meant`, () => {
      const daemon = new Daemon();
      daemon.clear(what);
      assert.deepEqual(daemon.shown, left);
      assert.deepEqual([daemon.connections.cleared, daemon.stallsCleared], [connections, stalls]);
      assert.equal(daemon.get('pg.msg_reserved'), 4, 'what is so now stays so');
      assert.equal(daemon.get('ipcs.global.active'), 2n);
    });
  }

  it('can be cleared again and again, and continue from there', () => {
    const daemon = new Daemon();
    daemon.clear('totem');
    daemon.ring.set('srp.mcast_tx', 15);
    daemon.statistics.refresh();
    assert.equal(daemon.get('srp.mcast_tx'), 5n);
    daemon.clear('all');
    assert.equal(daemon.get('srp.mcast_tx'), 0n);
    daemon.ring.set('srp.mcast_tx', 16);
    daemon.clear('totem');
    assert.equal(daemon.get('srp.mcast_tx'), 0n, 'what was not shown yet is cleared too');
    daemon.ring.set('srp.mcast_tx', 18);
    daemon.statistics.refresh();
    assert.equal(daemon.get('srp.mcast_tx'), 2n);
  });
});
