import assert from 'node:assert/strict';
import type { Observations } from '@coterie/sdk';
import { readiness } from '../dist/readiness.js';
import { engineCalls } from '../dist/engine-calls.js';
import { pluginCounts, type Reading } from '../dist/reading.js';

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

  it('has separate series for the queries and the commands of an engine', () => {
    const counts = { 'query.list.count': 5, 'query.list.errors': 2, 'call.add.count': 3 };
    const plugins = pluginCounts(new Map(Object.entries(counts).map(([key, n]) => [`stats.shop.${key}`, n])));
    const series: string[] = [];
    for (const metric of engineCalls)
      if (metric.type === 'counter')
        metric.read({ plugins } as unknown as Reading, (n, ...labels) =>
          series.push(`${metric.name} ${labels.join()} ${n}`),
        );
    assert.deepEqual(series, [
      'coterie_commands_total shop,add 3',
      'coterie_command_errors_total shop,add 0',
      'coterie_queries_total shop,list 5',
      'coterie_query_errors_total shop,list 2',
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
