import type { GatherReason, NodeId } from '@coterie/sdk';
import { isGrowth } from './changes.js';
import { blame, type Cause, type Evidence } from './verdict.js';
import type { Rule, Testimony, Witness } from './witness.js';

/* Causes that lie with one node: it has ended, stalled, started, or asked for a new ring. */

/** The gravest first. */
const endings = ['configuration', 'failure', 'operator', 'goodbye'] as const;

function causeOfEnd({ how, code }: Testimony<'end'>): (typeof endings)[number] {
  if (code === 'configVersion') return 'configuration';
  if (code === 'asked' || code === 'killed') return 'operator';
  return how === 'asked' ? 'goodbye' : 'failure';
}

export const ended: Rule = (witness) => {
  const rank = (end: Testimony<'end'>) => endings.indexOf(causeOfEnd(end));
  const [end] = witness.all('end').sort((a, b) => rank(a) - rank(b));
  if (end === undefined) return undefined;
  return blame(causeOfEnd(end), end, `${end.who} shut down: ${end.why}.`, `${end.who} left the ring cleanly`);
};

/** A node that withdraws says goodbye, too, although nobody has stopped its daemon. */
export const withdrew: Rule = (witness) => {
  const found = witness.all('asked').find(({ code }) => code === 'withdrawal');
  if (found === undefined) return undefined;
  const cause = found.stall === 'synchronisation' ? 'failure' : 'mtu';
  return blame(cause, found, `${found.who} withdrew, because it stalled the ring.`, found.why);
};

export const saidGoodbye: Rule = (witness) => {
  const [found] = witness.all('goodbye');
  if (found === undefined) return undefined;
  const summary = `${witness.name(found.from)} left cleanly. Its own history shows why.`;
  return blame(
    'goodbye',
    { at: found.at, by: found.from },
    summary,
    `${found.who} received its leave message`,
  );
};

export const crashed: Rule = (witness) => {
  for (const by of witness.nodes) {
    const at = witness.brokeOff(by);
    if (at === undefined) continue;
    const who = witness.name(by);
    // A daemon that has not started again may still be there.
    const how = witness.of(by, 'start').length > 0 ? 'was killed' : 'was killed or hangs';
    const summary = `${who} vanished without a leave message: its daemon ${how}, or the machine went down.`;
    return blame('crash', { at, by }, summary, `the history of ${who} ends here`, ...lastToken(witness, by));
  }
  return undefined;
};

/** Who passed the token to a node and did not get it back. */
function lastToken(witness: Witness, to: NodeId): Evidence[] {
  const found = witness.all('left').findLast(({ by, sentTo }) => by !== to && sentTo === to);
  if (found === undefined) return [];
  const text = `${found.who} passed the token to ${witness.name(to)}, and it did not come back`;
  return [{ at: found.at - found.age, text }];
}

export const stalled: Rule = (witness) => {
  const [longest] = witness.all('stall').sort((a, b) => b.time - a.time);
  if (longest === undefined) return undefined;
  const { at, by, who, time } = longest;
  const summary = `The daemon of ${who} stalled for ${(time / 1000).toFixed(1)} s, so the others formed a ring without it.`;
  const more = [{ at, text: 'it resumed' }, ...lastToken(witness, by)];
  return blame('pause', { at: at - time, by }, summary, `the daemon of ${who} stalled`, ...more);
};

export const slowDisk: Rule = (witness) => {
  const [longest] = witness.all('disk').sort((a, b) => b.time - a.time);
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
