/** Measures the releases, so that the test need not build and run them. Run it after a change of the trial. */
import { writeFileSync } from 'node:fs';
import { COMMITS, DURATION, outcomeOf, PINS, releasedTotem, SERIES } from './outcome.js';
import { topologies } from './topology.js';

const releases = await Promise.all(Object.values(COMMITS).map(releasedTotem));
const pins: Record<string, string> = {};
for (const [roles, onset] of SERIES) {
  const outcomes = topologies(roles).map((topology, i) =>
    releases.map((release) => outcomeOf(topology, onset, () => release, i + 1)),
  );
  pins[`${roles} ${onset}`] = outcomes
    .map(
      (both) =>
        `${Math.min(...both.map((each) => each.downtime)).toFixed(1)}/${Math.max(...both.map((each) => each.rank))}`,
    )
    .join(' ');
  const outages = releases.map((_, i) => outcomes.filter((both) => both[i]!.writing < DURATION / 2).length);
  console.log(
    `${roles} ${onset}: ${outages.join(' and ')} of ${outcomes.length} write less than half of the time`,
  );
}
writeFileSync(PINS, `${JSON.stringify(pins, undefined, 2)}\n`);
