import { MEASURES, MIB, type Measure, type Sample } from './measures.js';
import type { RingChange } from './ring-log.js';
import type { ClusterResults } from './soak.js';
import type { Counts } from './tally.js';
import { judge, type Band, type Verdict } from './verdict.js';

export interface Level extends Verdict {
  readonly subject: string;
  readonly measure: Measure;
}

/** The measures of the generator and of a child, which have no folders. */
const OF_PROCESS: readonly Measure[] = ['rss', 'heap', 'external', 'descriptors', 'threads'];

/** Judges every measure of every subject, also one for which there is no sample. */
export function levels(samples: readonly Sample[], duration: number): Level[] {
  return [...new Set(samples.map(({ subject }) => subject))].sort().flatMap((subject) =>
    (/\d$/.test(subject) ? (Object.keys(MEASURES) as Measure[]) : OF_PROCESS).map((measure) => {
      const points = samples
        .filter((sample) => sample.subject === subject && sample[measure] !== undefined)
        .map((sample) => ({ seconds: sample.seconds, value: sample[measure]! }));
      return { subject, measure, ...judge(points, duration, MEASURES[measure]) };
    }),
  );
}

export function formatLevels(all: readonly Level[]): string {
  const rows = all.map(({ subject, measure, thirds, outcome }) => {
    const { unit } = MEASURES[measure];
    const figure = (value: number): string => (unit === 'MiB' ? (value / MIB).toFixed(2) : `${value}`);
    const range = ({ low, high }: Band): string =>
      Number.isNaN(low) ? '' : `${figure(low)} to ${figure(high)}`;
    return [subject, `${measure} ${unit}`, ...thirds.map(range), outcome];
  });
  return [['', '', 'first third', 'middle third', 'last third', ''], ...rows]
    .map((cells) =>
      cells
        .map((cell, column) => cell.padEnd(column === 0 ? 16 : 19))
        .join('')
        .trimEnd(),
    )
    .join('\n');
}

export function formatResults({ host, restarts, ringChanges, done, tolerated }: ClusterResults): string {
  const list = (counts: Counts): string =>
    Object.entries(counts)
      .map(([name, count]) => `${name} ${count}`)
      .join(', ') || 'none';
  const others = ringChanges.filter(({ restart }) => restart === undefined);
  return [
    `${host}s: ${restarts} restarts, ${ringChanges.length} ring changes, of which ${others.length} have another cause`,
    ...others.map(formatChange),
    `  done: ${list(done)}`,
    `  tolerated: ${list(tolerated)}`,
  ].join('\n');
}

function formatChange({ time, ring, joined, left, causes }: RingChange): string {
  const reasons = Object.entries(causes).map(([node, code]) => `${code} on node ${node}`);
  return `  ${time} ring ${ring}, joined: ${joined || 'none'}, left: ${left || 'none'}; ${reasons.join(', ')}`;
}
