import type { GatherReason, NodeId } from '@coterie/sdk';
import { isGrowth } from './changes.js';
import { blame, type Cause, type Evidence, type Finding } from './verdict.js';
import type { Rule, Testimony, Witness } from './witness.js';

/* Causes that lie with one node: it has ended, stalled, started, or asked for a new ring. */

/** Looks for one cause at one node. */
export type NodeRule = (witness: Witness, node: NodeId) => Finding | undefined;

/** The gravest first. */
const endings = ['configuration', 'failure', 'operator', 'goodbye'] as const;

function causeOfEnd({ how, code }: Testimony<'end'>): (typeof endings)[number] {
  if (code === 'configVersion') return 'configuration';
  if (code === 'asked' || code === 'killed') return 'operator';
  return how === 'asked' ? 'goodbye' : 'failure';
}

export const ended: NodeRule = (witness, node) => {
  const rank = (end: Testimony<'end'>) => endings.indexOf(causeOfEnd(end));
  const [end] = witness.all('end', [node]).sort((a, b) => rank(a) - rank(b));
  if (end === undefined) return undefined;
  return blame(causeOfEnd(end), end, `${end.who} shut down: ${end.why}.`, `${end.who} left the ring cleanly`);
};

/** A node that withdraws says goodbye, too, although nobody has stopped its daemon. */
export const withdrew: NodeRule = (witness, node) => {
  const found = witness.all('asked', [node]).find(({ code }) => code === 'withdrawal');
  if (found === undefined) return undefined;
  const cause = found.stall === 'synchronisation' ? 'failure' : 'mtu';
  return blame(cause, found, `${found.who} withdrew, because it stalled the ring.`, found.why);
};

/** The companion of a daemon sends the leave message when the daemon dies, and marks it. */
export const reportedDead: NodeRule = (witness, by) => {
  const found = witness.all('goodbye').find((record) => record.from === by && record.crashed === true);
  if (found === undefined) return undefined;
  const who = witness.name(by);
  const restart = witness.of(by, 'start').find(({ at }) => at >= found.at);
  return blame(
    'crash',
    { at: found.at, by },
    `The daemon of ${who} crashed or was killed. Its machine kept running.`,
    `${found.who} received the leave message that is sent for a dead daemon`,
    ...(restart ? [{ at: restart.at, text: 'it started again' }] : []),
  );
};

export const saidGoodbye: NodeRule = (witness, node) => {
  const found = witness.all('goodbye').find(({ from }) => from === node);
  if (found === undefined) return undefined;
  if (found.disk === true)
    return blame(
      'disk',
      { at: found.at, by: node },
      `${witness.name(node)} left the ring until its disk answers, so that the others could go on.`,
      `${found.who} received its leave message, and its notice of a hung disk`,
    );
  const summary = `${witness.name(found.from)} left cleanly. Its own history shows why.`;
  return blame(
    'goodbye',
    { at: found.at, by: found.from },
    summary,
    `${found.who} received its leave message`,
  );
};

export const crashed: NodeRule = (witness, by) => {
  const at = witness.brokeOff(by);
  if (at === undefined) return undefined;
  const who = witness.name(by);
  // A daemon that has not started again may still be there.
  const restart = witness.of(by, 'start').find((start) => start.at >= at);
  const how = restart === undefined ? 'was killed or hangs' : 'was killed';
  const summary = `${who} vanished without a leave message: its daemon ${how}, or the machine went down.`;
  const more = [
    ...lastToken(witness, by),
    ...(restart ? [{ at: restart.at, text: 'it started again' }] : []),
  ];
  const finding = blame('crash', { at, by }, summary, `the history of ${who} ends here`, ...more);
  return restart === undefined ? { ...finding, or: 'pause' } : finding;
};

/** Who passed the token to a node and did not get it back. */
function lastToken(witness: Witness, to: NodeId): Evidence[] {
  const found = witness.all('left').findLast(({ by, sentTo }) => by !== to && sentTo === to);
  if (found === undefined) return [];
  const text = `${found.who} passed the token to ${witness.name(to)}, and it did not come back`;
  return [{ at: found.at - found.age, text }];
}

/** A daemon that stalls while it starts, and has met nobody yet, breaks no ring. */
function hadCompany(witness: Witness, { by, at }: Testimony<'stall'>): boolean {
  return witness.nodes.some((other) => other !== by && witness.firstMet(by, other) <= at);
}

export const stalled: NodeRule = (witness, node) => {
  const stalls = witness.all('stall', [node]).filter((stall) => hadCompany(witness, stall));
  const [longest] = stalls.sort((a, b) => b.time - a.time);
  if (longest === undefined) return undefined;
  const { at, by, who, time } = longest;
  const summary = `The daemon of ${who} stalled for ${(time / 1000).toFixed(1)} s, so the others formed a ring without it.`;
  const more = [{ at, text: 'it resumed' }, ...lastToken(witness, by)];
  return blame('pause', { at: at - time, by }, summary, `the daemon of ${who} stalled`, ...more);
};

export const slowDisk: NodeRule = (witness, node) => {
  const [longest] = witness.all('disk', [node]).sort((a, b) => b.time - a.time);
  if (longest === undefined) return undefined;
  const { who, time } = longest;
  return blame(
    'disk',
    longest,
    `The disk of ${who} was too slow for the ring.`,
    `${who} took ${time} ms to write the ring id`,
  );
};

const requests = new Map<GatherReason | undefined, Cause>([
  ['forced', 'operator'],
  ['interfaceChanged', 'cut'],
  ['engineRestarted', 'failure'],
  ['shortenTimeouts', 'pause'],
  ['timeoutsChanged', 'operator'],
]);

export const asked: Rule = (witness) => {
  const found = witness.all('asked').find(({ code }) => requests.has(code));
  if (found === undefined) return undefined;
  return blame(
    requests.get(found.code)!,
    found,
    `${found.who} asked for a new ring: ${found.why}.`,
    found.why,
  );
};

export const grown: Rule = (witness) => {
  const { change } = witness.incident;
  if (!isGrowth(change)) return undefined;
  const starts = witness.all('start');
  const [first] = starts;
  if (first === undefined) {
    const evidence = [{ at: change.at, text: 'two rings merged' }];
    return {
      cause: 'merge',
      nodes: change.joined,
      summary: `${witness.list(change.joined)} joined the ring.`,
      evidence,
    };
  }
  const nodes = [...new Set(starts.map(({ by }) => by))];
  const evidence = [{ at: first.at, text: 'the daemon started' }];
  return { cause: 'start', nodes, summary: `${witness.list(nodes)} started.`, evidence };
};
