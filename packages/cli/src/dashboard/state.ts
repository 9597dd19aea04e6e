import { duration } from '../live/duration.js';
import { findings } from '../status/findings.js';
import { ratesBetween, type EngineRates, type Sample } from '../top/rates.js';
import type { Changes, Point, RingNode, State } from '../../page/update.js';
import { changeText } from './changes.js';

/** Lower service numbers belong to corosync and to Coterie's own engines. */
const FIRST_FREE_SERVICE = 1024;

export interface Seen extends Pick<State, 'programs' | 'groups' | 'supervised'> {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly before: Sample | undefined;
  readonly after: Sample;
  /** Undefined if only this node's history is available. */
  readonly changes: Changes | undefined;
}

/** What the page shows. */
export function stateOf({ at, before, after, programs, groups, supervised, changes }: Seen): State {
  const now = after.node;
  const { node, cluster, transport, encryption, ring, quorate, votes } = now;
  const measured = before !== undefined;
  const names = Object.fromEntries(now.nodes.map(({ nodeId, name }) => [nodeId, name]));
  const rates = ratesBetween(before ?? after, after);
  const age = (since: string | undefined) =>
    since === undefined ? undefined : duration(at - Date.parse(since));
  return {
    ...{ at, node, cluster, transport, encryption, ring, quorate, votes },
    ringAge: age(now.changes[0]?.at),
    uptime: age(now.started),
    findings: findings(now),
    nodes: now.nodes.map(({ nodeId, name, address, member, votes: own, since }, i): RingNode => {
      const { messages, bytes } = rates.nodes[i]!;
      const links = now.links
        .filter(({ peer }) => peer === nodeId)
        .map(({ link, up, reason, latency }) => ({ link, up, reason, latency }));
      return {
        ...{ nodeId, name, address, member, votes: own, time: age(since), links },
        ...(measured ? { messages, bytes } : {}),
      };
    }),
    changes: changes ?? {
      list: now.changes.map((change) => ({
        at: Date.parse(change.at),
        title: changeText(change, names),
        text: change.reason,
      })),
      note: `As ${node === undefined ? 'this node' : `node ${node}`} has seen them.`,
    },
    engines: rates.engines
      .toSorted(usersFirst)
      .map(({ name, programs: connected, sent, received, slow }) => ({
        name,
        programs: connected,
        ...(measured && { sent, received, slow }),
      })),
    programs,
    groups,
    supervised,
  };
}

/** What the charts show for the time between two samples. */
export function pointOf(at: number, before: Sample, after: Sample): Point {
  const { token, messages, bytes, resent, queue } = ratesBetween(before, after);
  return { at, token, messages, bytes, resent, queue };
}

function usersFirst(a: EngineRates, b: EngineRates): number {
  return Number(a.service < FIRST_FREE_SERVICE) - Number(b.service < FIRST_FREE_SERVICE);
}
