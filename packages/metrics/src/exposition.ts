import { createRequire } from 'node:module';
import type { Metric as PrometheusMetric, Registry as PrometheusRegistry } from 'prom-client';
import { catalogue, pluginMetrics } from './catalogue.js';
import type { Buckets, Histograms, Numbers } from './metric.js';
import type { Reading } from './reading.js';

/** A line of the text: a value with its labels. */
interface Series {
  readonly labels: Readonly<Record<string, string>>;
  value: number;
  /** If it is not the name of the metric. */
  readonly metricName?: string;
}

/** Writes metrics as Prometheus reads them. */
export interface Exposition {
  readonly type: string;
  text(node: Reading): Promise<string>;
}

/**
 * Loads the registry of prom-client: the whole library has 80 files.
 * @param compatibleNames whether to write the metrics of ha_cluster_exporter
 */
export function createExposition(compatibleNames: boolean): Exposition {
  // Not by `import()`: in the simulator, the time for the start of a plugin would be over before the module is read.
  const Registry = createRequire(import.meta.url)('prom-client/lib/registry.js') as typeof PrometheusRegistry;
  const metrics = catalogue.filter(({ name }) => compatibleNames || name.startsWith('coterie_'));
  return {
    type: Registry.PROMETHEUS_CONTENT_TYPE,
    text: (node) => {
      // A new registry each time, so that nothing of a scrape stays.
      const registry = new Registry();
      for (const metric of [...metrics, ...pluginMetrics(node)]) {
        const { name, help, type } = metric;
        const values = metric.type === 'histogram' ? histograms(metric, node) : series(metric, node);
        // The registry only calls `get`. The classes of prom-client are for numbers that they count themselves.
        const given = { name, get: () => Promise.resolve({ name, help, type, values }) };
        registry.registerMetric(given as unknown as PrometheusMetric);
      }
      return registry.metrics();
    },
  };
}

function series({ labels: names, read }: Numbers, node: Reading): Series[] {
  const found = new Map<string, Series>();
  read(node, (value, ...labels) => {
    const key = JSON.stringify(labels);
    const known = found.get(key);
    if (known !== undefined) known.value += value;
    else found.set(key, { labels: Object.fromEntries(names.map((name, i) => [name, labels[i]!])), value });
  });
  return [...found.values()];
}

function histograms(metric: Histograms, node: Reading): Series[] {
  return metric.each(node).flatMap(([values, durations]) => {
    const own = Object.fromEntries(metric.labels.map((name, i) => [name, values[i]!]));
    return buckets(metric.name, durations).map((each) => ({ ...each, labels: { ...own, ...each.labels } }));
  });
}

/** In Prometheus, each bucket has the durations of those before it, too. */
function buckets(name: string, { bounds, counts, sum }: Buckets): Series[] {
  let total = 0;
  const cumulative = Array.from(counts, (count, i): Series => {
    total += count;
    return { metricName: `${name}_bucket`, labels: { le: `${bounds[i] ?? '+Inf'}` }, value: total };
  });
  return [
    ...cumulative,
    { metricName: `${name}_sum`, labels: {}, value: sum },
    { metricName: `${name}_count`, labels: {}, value: total },
  ];
}
