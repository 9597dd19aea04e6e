import type { ScriptedBug } from '../bug.js';
import { knownBugs } from './known.js';

const token = 'totem/dist/ring/token.js';
const line = 'let upTo = seqLt(token.aru, r.token.lastAru) ? token.aru : r.token.lastAru;';

function known(name: string, script: string, violation: RegExp): ScriptedBug {
  return { ...knownBugs.find((bug) => bug.name === name)!, script, violation };
}

/** Known bugs of each layer, and bugs that make a node call messages stable which a member lacks. */
export const ringBugs: readonly ScriptedBug[] = [
  known('b7-old-ring-forgotten', 'crashInRecovery', /^M3:/),
  known('b10-stops-at-gap', 'crashInRecovery', /^3:/),
  known('b2-operational-ignores-joins', 'restart', /^L4:/),
  known('b11-no-room-for-second-header', 'crashInRecovery', /^F2:/),
  known('c2-next-message-appended', 'crashInRecovery', /^L1:/),
  known('f2-initialised-when-it-is-their-turn', 'restart', /^C2:/),
  known('e4-own-node-departs-with-others', 'restart', /^C5:/),
  {
    name: 'stable-after-one-visit',
    what: 'a node takes the aru of one visit for what every member has',
    file: token,
    find: line,
    replace: 'let upTo = token.aru;',
    script: 'missedMessage',
    violation: /^7\.1:/,
  },
  {
    name: 'stable-by-raised-aru',
    what: 'a node compares the aru that it has just raised itself',
    file: token,
    find: line,
    replace: `const aru = token.aruAddr === r.me ? order.aru : token.aru;
    let upTo = seqLt(aru, r.token.lastAru) ? aru : r.token.lastAru;`,
    script: 'missedRetransmission',
    violation: /^7\.1:/,
  },
  {
    name: 'stable-by-own-aru',
    what: 'a node takes what it has itself for what every member has',
    file: token,
    find: line,
    replace: 'let upTo = order.aru;',
    script: 'missedMessage',
    violation: /^7\.1:/,
  },
];
