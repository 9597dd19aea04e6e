/** The generated part of docs/internals/verification.md: the figures of the campaign in docs/internals/simulation.json. */
import { fillIn } from './fill-in.mjs';

/** @param results the file that `npm run sim -- --results` has written @param table prints a head and rows */
export function simulationParts(page, results, table) {
  return fillIn(page, 'campaign', table(['Figure', 'Value'], figures(results)) + failures(results));
}

function figures({ code, machines, figures: sums, failures }) {
  const { random, exhaustive, events, packets, simulated, seconds } = sums;
  return [
    ['random schedules', number(random)],
    ['systematic schedules', number(exhaustive)],
    ['failures', number(failures.length)],
    ['events in traces', number(events)],
    ['packets', number(packets)],
    ['simulated time', `${number(simulated / 3_600_000)} hours`],
    ['time', `${(seconds / 3600).toFixed(1)} hours`],
    ['rate', `${((random + exhaustive) / seconds).toFixed(1)} schedules a second`],
    ['code', `${code.version} (built files: ${code.hash})`],
    ...machines.map((machine) => ['ran on', describeMachine(machine)]),
  ];
}

/** Prints one line for each. */
function failures({ failures: all }) {
  const lines = all.map(({ name, what }) => `- \`${name}\`: ${what.split('\n')[0]}\n`);
  return lines.length === 0 ? '' : `\n${lines.join('')}`;
}

function describeMachine({ processor, cores, system, node, workers }) {
  return `${processor}, ${cores} cores, ${system}, Node.js ${node}, ${workers} processes`;
}

/** Prints a number with a space between thousands. */
function number(value) {
  return Math.round(value)
    .toString()
    .replace(/\B(?=(\d{3})+$)/g, ' ');
}
