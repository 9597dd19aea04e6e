import assert from 'node:assert/strict';
import { engineCalls, isOfDefinedEngine } from '../dist/engine-calls.js';
import type { Numbers } from '../dist/metric.js';
import { pluginCounts, type Reading } from '../dist/reading.js';

describe('the metric of wrong clocks', () => {
  it('has a signed series for each clock that is wrong now', () => {
    const plugins = pluginCounts(
      new Map([
        ['stats.shop.clock.node.1.ahead_ms', 0],
        ['stats.shop.clock.node.1.behind_ms', 0],
        ['stats.shop.clock.node.3.behind_ms', 12_500],
        ['stats.shop.clock.engine.ahead_ms', 90_000],
      ]),
    );
    const series: unknown[] = [];
    const metric = engineCalls.find(({ name }) => name === 'coterie_clock_error_seconds') as Numbers;
    metric.read({ plugins } as unknown as Reading, (...given) => series.push(given));
    assert.deepEqual(series, [
      [-12.5, 'shop', '3'],
      [90, 'shop', 'engine'],
    ]);
    assert.ok(plugins.every(({ name }) => isOfDefinedEngine(name)));
  });
});
