import type { GatherReason, NodeId } from '@coterie/sdk';
import type { NodeHistory } from '../record/read.js';
import type { HistoryRecord } from '../record/record.js';
import { NONE, alignClocks, changesOf, incidentOf, isGrowth } from './changes.js';
import { hearings, type Hearing } from './hearing.js';
import { causes, type Cause, type Evidence, type Finding, type Verdict } from './verdict.js';
import { Witness } from './witness.js';

/** Looks for one cause. */
type Look = (witness: Witness) => Finding | undefined;

/** A member sends a token again so often before it gives it up. More often, and tokens get lost before. */
const LAST_ATTEMPTS = 4;
/** Fewer joins than these do not tell by themselves whether packets get lost. */
const ENOUGH = 5;
/** With less than this share of the joins heard, packets get lost. On a slow network, the last ones are still on their way. */
const SOUND = 0.75;
/** A node that leaves so many rings in one incident has not just seen another one come or go. */
const RESTLESS = 3;

/**
 * Why the membership changed: the pure function from what the nodes have noted to a verdict.
 * @param own the node whose changes are meant
 * @param ring the change that made this ring; the last one if undefined
 * @returns undefined if there is no such change
 */
export function explain(
  own: NodeHistory,
  others: readonly NodeHistory[] = [],
  ring?: string,
): Verdict | undefined {
  const incident = incidentOf(changesOf(own), ring);
  if (incident === undefined) return undefined;
  const witness = new Witness(alignClocks(own, others), incident);
  const finding = first(looks, witness) ?? silence(witness);
  const { change, changes, first: begin } = incident;
  return {
    ...finding,
    title: titleOf(witness),
    change,
    changes,
    first: begin,
    advice: causes[finding.cause],
  };
}

function titleOf(witness: Witness): string {
  const { ring, members, left, joined, quorate } = witness.incident.change;
  const quorum = quorate === undefined ? '' : quorate ? ', quorate' : ', not quorate';
  if (ring === NONE) return `the ring of ${witness.list(left)} fell apart, and there is none since`;
  // Who was away for a moment only has left and joined.
  const gone = left.filter((node) => !members.includes(node));
  const come = joined.filter((node) => !left.includes(node));
  const news = [
    ...(gone.length > 0 ? [`${witness.list(gone)} left the ring`] : []),
    ...(come.length > 0 ? [`${witness.list(come)} joined the ring`] : []),
  ];
  const what = news.length > 0 ? news.join(', ') : 'the same members formed a new ring';
  return `${what} (ring ${ring}: ${witness.list(members)}${quorum})`;
}

function first(all: readonly Look[], witness: Witness): Finding | undefined {
  for (const look of all) {
    const found = look(witness);
    if (found !== undefined) return found;
  }
  return undefined;
}

const otherKey: Look = (witness) => {
  const found = witness.all('link').filter(({ record }) => record.down && record.code === 'keyMismatch');
  if (found.length === 0) return undefined;
  // The node with the wrong key cannot read any of the others.
  const pairs = found.map(({ by, record }) => [by, record.peer] as const);
  const nodes = [...new Set(pairs.flat())].sort((a, b) => a - b);
  const counts = nodes.map((node) => new Set(pairs.filter((pair) => pair.includes(node)).flat()).size);
  const most = Math.max(...counts);
  const odd = nodes.filter((_, i) => counts[i] === most);
  const guilty = odd.length === 1 ? odd : nodes;
  return {
    cause: 'key',
    nodes: guilty,
    summary: `The key of ${witness.list(guilty)} differs, so the nodes cannot read each other's packets.`,
    evidence: found.slice(0, 4).map(({ by, record }) => ({
      at: record.at,
      text: `${witness.name(by)} about ${witness.name(record.peer)}: ${record.why}`,
    })),
  };
};

/** The daemon has ended, and has said why. */
const ended: Look = (witness) => {
  const found = witness.all('end').map(({ by, record }) => ({ by, record, cause: causeOfEnd(record) }));
  const [main] = found.sort((a, b) => rank.indexOf(a.cause) - rank.indexOf(b.cause));
  if (main === undefined) return undefined;
  const { by, record, cause } = main;
  return {
    cause,
    nodes: [by],
    summary: `${witness.name(by)} ended: ${record.why}.`,
    evidence: [{ at: record.at, text: `${witness.name(by)} left the ring in order` }],
  };
};

const rank = ['configuration', 'failure', 'operator', 'goodbye'] as const;

function causeOfEnd({ how, code }: HistoryRecord<'end'>): (typeof rank)[number] {
  if (code === 'configVersion') return 'configuration';
  if (code === 'asked' || code === 'killed') return 'operator';
  return how === 'asked' ? 'goodbye' : 'failure';
}

/** A node that withdraws says goodbye, too, although nobody has stopped its daemon. */
const withdrew: Look = (witness) => {
  for (const { by, record } of witness.all('asked')) {
    if (record.code !== 'withdrawal') continue;
    return {
      cause: record.stall === 'synchronisation' ? 'failure' : 'mtu',
      nodes: [by],
      summary: `${witness.name(by)} withdrew, because it stalled the ring.`,
      evidence: [{ at: record.at, text: record.why }],
    };
  }
  return undefined;
};

const saidGoodbye: Look = (witness) => {
  const [found] = witness.all('goodbye');
  if (found === undefined) return undefined;
  const { by, record } = found;
  return {
    cause: 'goodbye',
    nodes: [record.from],
    summary: `${witness.name(record.from)} said that it leaves. Its own history says why.`,
    evidence: [{ at: record.at, text: `${witness.name(by)} heard its goodbye` }],
  };
};

const crashed: Look = (witness) => {
  for (const node of witness.nodes) {
    const at = witness.brokeOff(node);
    if (at === undefined) continue;
    // A daemon that has not started again may still be there.
    const how = witness.of(node, 'start').length > 0 ? 'was killed' : 'was killed or stands still';
    return {
      cause: 'crash',
      nodes: [node],
      summary: `${witness.name(node)} broke off without a goodbye: its daemon ${how}, or the machine went down.`,
      evidence: [
        { at, text: `the history of ${witness.name(node)} breaks off here` },
        ...lastToken(witness, node),
      ],
    };
  }
  return undefined;
};

/** Who passed the token to a node and did not get it back. */
function lastToken(witness: Witness, to: NodeId): Evidence[] {
  const found = witness.all('left').findLast(({ by, record }) => by !== to && record.sentTo === to);
  if (found === undefined) return [];
  const { by, record } = found;
  const text = `${witness.name(by)} passed the token to ${witness.name(to)}, and it did not come back`;
  return [{ at: record.at - record.age, text }];
}

const paused: Look = (witness) => {
  const [found] = witness.all('stall').sort((a, b) => b.record.time - a.record.time);
  if (found === undefined) return undefined;
  const { by, record } = found;
  const seconds = (record.time / 1000).toFixed(1);
  return {
    cause: 'pause',
    nodes: [by],
    summary: `The daemon of ${witness.name(by)} did not run for ${seconds} s, so the others went on without it.`,
    evidence: [
      { at: record.at - record.time, text: `the daemon of ${witness.name(by)} stood still from here` },
      { at: record.at, text: 'to here' },
      ...lastToken(witness, by),
    ],
  };
};

const slowDisk: Look = (witness) => {
  const [found] = witness.all('disk').sort((a, b) => b.record.time - a.record.time);
  if (found === undefined) return undefined;
  const { by, record } = found;
  return {
    cause: 'disk',
    nodes: [by],
    summary: `The disk of ${witness.name(by)} was too slow for the ring.`,
    evidence: [
      {
        at: record.at,
        text: `${witness.name(by)} had waited ${record.time} ms to store the number of the ring`,
      },
    ],
  };
};

/** Do the nodes disagree about this setting? */
function differs(...names: readonly string[]): Look {
  return (witness) => {
    const told = witness.nodes.flatMap((node) => {
      const settings = witness.settings(node);
      return settings === undefined ? [] : [{ node, settings }];
    });
    for (const name of names) {
      const values = new Map<string, NodeId[]>();
      for (const { node, settings } of told)
        values.set(settings[name] ?? '', [...(values.get(settings[name] ?? '') ?? []), node]);
      if (values.size < 2) continue;
      const groups = [...values].sort(([, a], [, b]) => a.length - b.length);
      return {
        cause: 'configuration',
        nodes: groups[0]![1],
        summary: `The nodes have different configurations: ${name} is not the same.`,
        evidence: groups.map(([value, nodes]) => ({ text: `${witness.list(nodes)}: ${name} ${value}` })),
      };
    }
    return undefined;
  };
}

const network: Look = (witness) => {
  const all = hearings(witness);
  const isSound = sentAgain(witness).length === 0;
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
      summary: `${witness.name(to)} does not hear ${witness.name(from)}, which hears it.`,
      evidence: silent.map((each) => ({
        text: `${witness.name(each.to)} heard none of ${each.sent} packets of ${witness.name(each.from)}`,
      })),
    };
  }
  const pairs = bothWays.filter(({ from, to }) => from < to);
  const alone = witness.nodes.filter((node) => pairs.every(({ from, to }) => from === node || to === node));
  const [one] = alone.length === 1 ? alone : [];
  const links = witness.all('link').filter(({ record }) => record.down);
  return {
    cause: 'cut',
    nodes: one === undefined ? [...new Set(pairs.flatMap(({ from, to }) => [from, to]))] : [one],
    summary:
      one === undefined
        ? `The connection was cut between ${pairs.map(({ from, to }) => `${witness.name(from)} and ${witness.name(to)}`).join(', ')}.`
        : `${witness.name(one)} was cut off from the other nodes. Its daemon went on.`,
    evidence: [
      ...links.slice(0, 8).map(({ by, record }) => ({
        at: record.at,
        text: `${witness.name(by)}: link ${record.link}${record.peer === 0 ? '' : ` to ${witness.name(record.peer)}`} is down: ${record.why}`,
      })),
      ...pairs.map(({ from, to }) => ({
        text: `${witness.name(from)} and ${witness.name(to)} did not hear each other`,
      })),
    ],
  };
};

/**
 * Have all others heard these joins? Where the token has a way around a broken connection, there is a ring again after few joins.
 */
function onlyOneMissed({ from, to, sent }: Hearing, all: readonly Hearing[]): boolean {
  const others = all.filter((other) => other.from === from && other.to !== to);
  return sent >= 2 && others.length > 0 && others.every((other) => other.heard >= other.sent);
}

const lossy: Look = (witness) => {
  const again = sentAgain(witness);
  const all = hearings(witness);
  const thin = all.filter(({ heard, sent }) =>
    sent >= ENOUGH ? heard < SOUND * sent : heard < sent && again.length > 0,
  );
  // A node that loses packets loses of all that it sends, or of all that it gets. Without a lost token, other patterns only show that
  // the nodes did not count at the same times.
  const ofNode = witness.nodes.some((node) =>
    (['from', 'to'] as const).some((side) => {
      const its = all.filter((hearing) => hearing[side] === node && hearing.sent >= ENOUGH);
      return its.length > 0 && its.every(({ heard, sent }) => heard < sent);
    }),
  );
  const tokenLost = witness.all('left').some(({ record }) => record.code === 'tokenLost');
  if (thin.length === 0 || (thin.length > 2 && !ofNode && !tokenLost)) return undefined;
  return {
    cause: 'loss',
    nodes: [...new Set(thin.flatMap(({ from, to }) => [from, to]))].sort((a, b) => a - b),
    summary: 'The network loses packets, and among them the token.',
    evidence: [
      ...thin.map(({ from, to, sent, heard }) => ({
        text: `${witness.name(to)} heard ${heard} of ${sent} packets of ${witness.name(from)}`,
      })),
      ...again,
    ],
  };
};

/** Who had to send tokens again that were not the last ones of a ring. */
function sentAgain(witness: Witness): Evidence[] {
  const before = witness.all('left').filter(({ record }) => record.resent > LAST_ATTEMPTS);
  const after = witness.all('synchronised').filter(({ record }) => record.resent > 0);
  return [...before, ...after].map(({ by, record }) => ({
    at: record.at,
    text: `${witness.name(by)} had to send tokens again: ${record.resent}`,
  }));
}

/** Nodes that hear each other and still find no common ring that lasts. */
function restless(witness: Witness): Evidence[] {
  const left = witness.nodes.map((node) => witness.of(node, 'left').length);
  return left.every((times) => times >= RESTLESS)
    ? [{ text: `each node left a ring ${Math.min(...left)} times or more, and all heard each other` }]
    : [];
}

/** Joins and tokens are short and arrive, messages do not. */
const longPackets: Look = (witness) => {
  const [found] = witness.all('left').filter(({ record }) => record.code === 'failedToReceive');
  if (found === undefined) return undefined;
  const name = witness.name(found.by);
  return {
    cause: 'mtu',
    nodes: [found.by],
    summary: `Long packets do not reach ${name}, and short ones do.`,
    evidence: [
      { at: found.record.at, text: `${name} gave itself up: messages did not arrive, however often` },
    ],
  };
};

const asked: Look = (witness) => {
  const [found] = witness.all('asked').filter(({ record }) => requests.has(record.code));
  if (found === undefined) return undefined;
  const { by, record } = found;
  return {
    cause: requests.get(record.code)!,
    nodes: [by],
    summary: `${witness.name(by)} asked for a new ring: ${record.why}.`,
    evidence: [{ at: record.at, text: record.why }],
  };
};

const requests = new Map<GatherReason | undefined, Cause>([
  ['forced', 'operator'],
  ['interfaceChanged', 'cut'],
  ['engineRestarted', 'failure'],
]);

const late: Look = (witness) => {
  // A node without a history may have held the token up, and a network that loses packets has lost it.
  if (witness.nodes.some((node) => !witness.knows(node))) return undefined;
  const heard = hearings(witness).filter(({ sent }) => sent >= ENOUGH);
  if (heard.length < witness.nodes.length * (witness.nodes.length - 1)) return undefined;
  const lost = witness.all('left').filter(({ record }) => record.code === 'tokenLost');
  const [found] = lost.sort((a, b) => a.record.at - b.record.at);
  // Rings that the token goes round too slowly hardly form, so their members come and go.
  const again = found === undefined ? sentAgain(witness) : [waitedFor(witness, found)];
  const evidence = again.length > 0 ? again : restless(witness);
  if (evidence.length === 0) return undefined;
  return {
    cause: 'late',
    nodes: [],
    summary: 'The token came too late, although all nodes run and hear each other.',
    evidence,
  };
};

function waitedFor(
  witness: Witness,
  { by, record }: { by: NodeId; record: HistoryRecord<'left'> },
): Evidence {
  const { at, age, sentTo } = record;
  const text = `${witness.name(by)} had passed the token to ${witness.name(sentTo)} and waited ${age} ms for it`;
  return { at, text };
}

const grown: Look = (witness) => {
  const { change } = witness.incident;
  if (!isGrowth(change)) return undefined;
  const { joined, at } = change;
  const started = witness.all('start');
  const [found] = started;
  if (found === undefined) {
    return {
      cause: 'merge',
      nodes: joined,
      summary: `${witness.list(joined)} joined the ring.`,
      evidence: [{ at, text: 'two rings heard each other' }],
    };
  }
  const nodes = [...new Set(started.map(({ by }) => by))];
  return {
    cause: 'start',
    nodes,
    summary: `${witness.list(nodes)} started.`,
    evidence: [{ at: found.record.at, text: 'the daemon started' }],
  };
};

/** In this order: what a node says about itself counts more than what others conclude from its silence. */
const looks: readonly Look[] = [
  ...[otherKey, ended, withdrew, saidGoodbye, crashed, paused, slowDisk, grown],
  ...[differs('nodelist'), network, lossy, longPackets, asked],
  ...[differs('transport', 'crypto_cipher', 'crypto_hash', 'token', 'consensus'), late],
];

function silence(witness: Witness): Finding {
  const { left, at } = witness.incident.change;
  const mute = left.filter((node) => !witness.knows(node));
  const again = sentAgain(witness);
  if (mute.length === 0)
    return { cause: 'unknown', nodes: [], summary: 'The histories do not tell why.', evidence: again };
  return {
    cause: 'unknown',
    nodes: mute,
    summary: `${witness.list(mute)} fell silent: it crashed, stood still or was cut off. Its own history tells which.`,
    evidence: [{ at, text: 'the others formed a ring without it' }, ...again],
  };
}
