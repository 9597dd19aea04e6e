import type { Durations } from './durations.js';
import type { Reading } from './reading.js';

/** Adds a value. Values with the same labels add up. */
export type Give = (value: number, ...labels: readonly string[]) => void;

interface Described {
  readonly name: string;
  /** The description for people who choose metrics: a sentence without its full stop. */
  readonly help: string;
}

/** Numbers with a series for each combination of `labels`. */
export interface Numbers extends Described {
  /** `untyped`: only the plugin that counts it knows. */
  readonly type: 'gauge' | 'counter' | 'untyped';
  readonly labels: readonly string[];
  read(node: Reading, give: Give): void;
}

export type Buckets = Pick<Durations, 'bounds' | 'counts' | 'sum'>;

/** A histogram for each combination of `labels`. */
export interface Histograms extends Described {
  readonly type: 'histogram';
  readonly labels: readonly string[];
  each(node: Reading): readonly (readonly [labels: readonly string[], Buckets])[];
}

export type Metric = Numbers | Histograms;

export function gauge(name: string, labels: readonly string[], help: string, read: Numbers['read']): Numbers {
  return { type: 'gauge', name, labels, help, read };
}

export function counter(
  name: string,
  labels: readonly string[],
  help: string,
  read: Numbers['read'],
): Numbers {
  return { type: 'counter', name, labels, help, read };
}

/** Returns a histogram without labels. */
export function histogram(name: string, help: string, read: (node: Reading) => Buckets): Histograms {
  return { type: 'histogram', name, labels: [], help, each: (node) => [[[], read(node)]] };
}

/** Reads the number that each plugin has counted under this name: `stats.PLUGIN.NAME`. */
export function ofEachPlugin(wanted: string): Numbers['read'] {
  return ({ plugins }, give) => {
    for (const { plugin, name, value } of plugins) if (name === wanted) give(value, plugin);
  };
}

/**
 * Reads the plugins' numbers whose names match `pattern`. The labels are the plugin and the pattern's first group.
 * @param divisor converts the numbers to the unit of the metric
 */
export function ofEachMatch(pattern: RegExp, divisor: number = 1): Numbers['read'] {
  return ({ plugins }, give) => {
    for (const { plugin, name, value } of plugins) {
      const label = pattern.exec(name)?.[1];
      if (label !== undefined) give(value / divisor, plugin, label);
    }
  };
}
