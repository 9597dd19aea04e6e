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

export interface Histogram extends Described {
  readonly type: 'histogram';
  readonly labels: readonly [];
  read(node: Reading): Durations;
}

export type Buckets = Pick<Durations, 'bounds' | 'counts' | 'sum'>;

/** A histogram for each combination of `labels`. */
export interface Histograms extends Described {
  readonly type: 'histogram';
  readonly labels: readonly string[];
  each(node: Reading): readonly (readonly [labels: readonly string[], Buckets])[];
}

export type Metric = Numbers | Histogram | Histograms;

type Read<T> = (node: Reading) => T;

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

export function histogram(name: string, help: string, read: Read<Durations>): Histogram {
  return { type: 'histogram', name, labels: [], help, read };
}
