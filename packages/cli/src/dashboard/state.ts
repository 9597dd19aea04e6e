import { duration } from '../live/duration.js';
import { findings } from '../status/findings.js';
import { versionNotices } from '../status/notices.js';
import { ratesBetween, type EngineRates, type Sample } from '../top/rates.js';
import type { Point, RingNode, State } from '../../page/update.js';

/** Lower service numbers belong to corosync and to Coterie's own engines. */
const FIRST_FREE_SERVICE = 1024;

export interface Seen extends Pick<State, 'changes' | 'programs' | 'groups' | 'supervised'> {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly before: Sample | undefined;
  readonly after: Sample;
}

/** What the page shows. */
export function stateOf({ at, before, after, programs, groups, supervised, changes }: Seen): State {
  const now = after.node;
  const { node, cluster, transport, encryption, ring, quorate, votes } = now;
  const measured = before !== undefined;
  const rates = ratesBetween(before ?? after, after);
  const age = (since: string | undefined) =>
    since === undefined ? undefined : duration(at - Date.parse(since));
  return {
    ...{ at, node, cluster, transport, encryption, ring, quorate, votes },
    ringAge: age(now.changes[0]?.at),
    uptime: age(now.started),
    findings: findings(now),
    notices: versionNotices(now),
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
    changes,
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
