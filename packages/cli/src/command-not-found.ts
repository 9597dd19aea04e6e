import type { Hook } from '@oclif/core';
import { distance } from 'fastest-levenshtein';
import { usage } from './usage.js';

/** oclif calls this for a command that does not exist. */
const refuse: Hook.CommandNotFound = async ({ id, config }) => {
  const wanted = id.replaceAll(':', ' ');
  const ids = [...config.commandIDs, ...config.topics.map(({ name }) => name)];
  const known = ids.map((command) => command.replaceAll(':', ' '));
  const nearest =
    known.find((command) => command.startsWith(wanted)) ??
    known.toSorted((a, b) => distance(wanted, a) - distance(wanted, b))[0];
  const isSimilar =
    nearest !== undefined && (nearest.startsWith(wanted) || distance(wanted, nearest) <= wanted.length / 3);
  const hint = isSimilar ? `did you mean "${nearest}"? ` : '';
  const [topic = ''] = wanted.split(' ');
  const parent = known.some((command) => command.startsWith(`${topic} `)) ? `coterie ${topic}` : 'coterie';
  throw usage(`there is no command "${wanted}": ${hint}"${parent} --help" lists all commands`);
};

export default refuse;
