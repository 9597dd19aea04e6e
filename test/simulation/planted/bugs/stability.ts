import type { PlantedBug } from '../bug.js';

const token = 'totem/dist/ring/token.js';
const line = 'let upTo = seqLt(token.aru, r.token.lastAru) ? token.aru : r.token.lastAru;';

/** Bugs that make a node call messages stable which a member lacks. */
export const stabilityBugs: readonly PlantedBug[] = [
  {
    name: 'stable-after-one-visit',
    what: 'a node takes the aru of one visit for what every member has',
    file: token,
    find: line,
    replace: 'let upTo = token.aru;',
  },
  {
    name: 'stable-by-raised-aru',
    what: 'a node compares the aru that it has just raised itself',
    file: token,
    find: line,
    replace: `const aru = token.aruAddr === r.me ? order.aru : token.aru;
    let upTo = seqLt(aru, r.token.lastAru) ? aru : r.token.lastAru;`,
  },
  {
    name: 'stable-by-own-aru',
    what: 'a node takes what it has itself for what every member has',
    file: token,
    find: line,
    replace: 'let upTo = order.aru;',
  },
];
