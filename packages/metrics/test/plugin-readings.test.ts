import assert from 'node:assert/strict';
import type { Observations } from '@coterie/sdk';
import { readiness } from '../dist/readiness.js';
import { pluginCounts } from '../dist/reading.js';

describe('what plugins report', () => {
  it("includes the counters of one named pg, without corosync's of that name", () => {
    const keys = [
      'pg.msg_reserved',
      'pg.msg_queue_avail',
      'srp.mcast_tx',
      'service.dropped.short',
      'pg.queries',
    ];
    assert.deepEqual(pluginCounts(new Map(keys.map((key) => [`stats.${key}`, 1]))), [
      { plugin: 'pg', name: 'queries', value: 1 },
    ]);
  });

  it('can fail the readiness probe', () => {
    const node = {
      state: 'operational',
      synchronised: true,
      quorate: true,
      engines: [],
      unready: ['pg: it is down'],
    };
    const { status, body } = readiness(node as unknown as Observations, true);
    assert.deepEqual([status, body], [503, 'not ready: pg: it is down\n']);
  });
});
