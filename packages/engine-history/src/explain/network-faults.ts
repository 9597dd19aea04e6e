import { hearings, type Hearing } from './hearing.js';
import { linkText } from './record-text.js';
import { blame, type Evidence } from './verdict.js';
import type { Rule, Witness } from './witness.js';

/* Causes that lie between the nodes. */

/** A member retransmits a token so often before it gives it up. More often, and tokens get lost before. */
const LAST_ATTEMPTS = 4;
/** Fewer joins than these do not tell by themselves whether packets get lost. */
const ENOUGH = 5;
/**
 * With less than this share of the joins heard, packets get lost. On a slow network, the last ones are still on their
 * way.
 */
const SOUND = 0.75;
/** A node that leaves this many rings in one incident has not just seen another one come or go. */
const FLAPPING = 3;

export const partition: Rule = (witness) => {
  const all = hearings(witness);
  const isSound = retransmissions(witness).length === 0;
  const silent = all.filter(
    (hearing) => hearing.heard === 0 && (hearing.sent >= ENOUGH || (isSound && onlyOneMissed(hearing, all))),
  );
  if (silent.length === 0) return undefined;
  const bothWays = silent.filter(({ from, to }) =>
    silent.some((back) => back.from === to && back.to === from),
  );
  if (bothWays.length === 0) {
    const { from, to } = silent[0]!;
    return {
      cause: 'one-way',
      nodes: [from, to],
      summary: `Packets from ${witness.name(from)} do not reach ${witness.name(to)}, but the other direction works.`,
      evidence: silent.map((hearing) => received(witness, hearing)),
    };
  }
  const pairs = bothWays.filter(({ from, to }) => from < to);
  const named = pairs.map(({ from, to }) => `${witness.name(from)} and ${witness.name(to)}`);
  const alone = witness.nodes.filter((node) => pairs.every(({ from, to }) => from === node || to === node));
  const links = witness.all('link').filter(({ down }) => down);
  return {
    cause: 'cut',
    nodes: alone.length === 1 ? alone : [...new Set(pairs.flatMap(({ from, to }) => [from, to]))],
    summary:
      alone.length === 1
        ? `${witness.list(alone)} was partitioned from the other nodes. Its daemon kept running.`
        : `The network was partitioned between ${named.join(', ')}.`,
    evidence: [
      ...links
        .slice(0, 8)
        .map((link) => ({ at: link.at, text: `${link.who}: ${linkText(link, witness.name(link.peer))}` })),
      ...named.map((pair) => ({ text: `${pair} could not reach each other` })),
    ],
  };
};

/**
 * Have all others heard these joins? Where the token is routed around a broken connection, there is a ring again after
 * few joins.
 */
function onlyOneMissed({ from, to, sent }: Hearing, all: readonly Hearing[]): boolean {
  const others = all.filter((other) => other.from === from && other.to !== to);
  return sent >= 2 && others.length > 0 && others.every((other) => other.heard >= other.sent);
}

function received(witness: Witness, { from, to, sent, heard }: Hearing): Evidence {
  return { text: `${witness.name(to)} received ${heard} of ${sent} packets from ${witness.name(from)}` };
}

export const packetLoss: Rule = (witness) => {
  const again = retransmissions(witness);
  const all = hearings(witness);
  const thin = all.filter(({ heard, sent }) =>
    sent >= ENOUGH ? heard < SOUND * sent : heard < sent && again.length > 0,
  );
  // A node that loses packets loses of all that it sends, or of all that it gets. Without a lost token, other patterns
  // only show that the nodes did not count at the same times.
  const ofNode = witness.nodes.some((node) =>
    (['from', 'to'] as const).some((side) => {
      const its = all.filter((hearing) => hearing[side] === node && hearing.sent >= ENOUGH);
      return its.length > 0 && its.every(({ heard, sent }) => heard < sent);
    }),
  );
  const tokenLost = witness.all('left').some(({ code }) => code === 'tokenLost');
  if (thin.length === 0 || (thin.length > 2 && !ofNode && !tokenLost)) return undefined;
  return {
    cause: 'loss',
    nodes: [...new Set(thin.flatMap(({ from, to }) => [from, to]))].sort((a, b) => a - b),
    summary: 'Packet loss: the network drops packets, among them the token.',
    evidence: [...thin.map((hearing) => received(witness, hearing)), ...again],
  };
};

/** Who retransmitted tokens that were not the last ones of a ring. */
export function retransmissions(witness: Witness): Evidence[] {
  const before = witness.all('left').filter(({ resent }) => resent > LAST_ATTEMPTS);
  const after = witness.all('synchronised').filter(({ resent }) => resent > 0);
  return [...before, ...after].map(({ at, who, resent }) => ({
    at,
    text: `token retransmissions of ${who}: ${resent}`,
  }));
}

/** Joins and tokens are short and arrive, messages do not. */
export const mtuTooSmall: Rule = (witness) => {
  const found = witness.all('left').find(({ code }) => code === 'failedToReceive');
  if (found === undefined) return undefined;
  const summary = `Large packets do not reach ${found.who}, but small ones do: the path MTU is too small.`;
  return blame(
    'mtu',
    found,
    summary,
    `${found.who} left the ring: messages did not arrive, despite retransmissions`,
  );
};

export const tokenTimeout: Rule = (witness) => {
  const { nodes } = witness;
  // A node without a history may have held the token up, and a network that loses packets has lost it.
  if (nodes.some((node) => !witness.knows(node))) return undefined;
  if (hearings(witness).filter(({ sent }) => sent >= ENOUGH).length < nodes.length * (nodes.length - 1))
    return undefined;
  const evidence = [firstTimeout, retransmissions, flapping]
    .map((find) => find(witness))
    .find(({ length }) => length > 0);
  if (evidence === undefined) return undefined;
  return {
    cause: 'late',
    nodes: [],
    summary: 'The token timed out, although all nodes run and reach each other.',
    evidence,
  };
};

function firstTimeout(witness: Witness): Evidence[] {
  const lost = witness.all('left').filter(({ code }) => code === 'tokenLost');
  return lost
    .sort((a, b) => a.at - b.at)
    .slice(0, 1)
    .map(({ at, who, sentTo, age }) => ({
      at,
      text: `${who} passed the token to ${witness.name(sentTo)}, and timed out after ${age} ms`,
    }));
}

/** Rings that the token goes round too slowly hardly form, so their members come and go. */
function flapping(witness: Witness): Evidence[] {
  const least = Math.min(...witness.nodes.map((node) => witness.of(node, 'left').length));
  return least >= FLAPPING
    ? [{ text: `the membership flaps: each node left a ring ${least} times or more` }]
    : [];
}
