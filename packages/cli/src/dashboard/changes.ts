import type { HistoryClient } from '@coterie/engine-history/client';
import type { NodeHistory } from '@coterie/engine-history/internal';
import {
  NONE,
  askNodes,
  beginOfIncident,
  changesOf,
  explainEach,
  missingText,
  type Histories,
} from '@coterie/engine-history/internal/cli';
import { CoterieError } from '@coterie/sdk';
import type { RingChange } from '../status/snapshot.js';
import type { Change, Changes } from '../../page/update.js';

/** The number of incidents that are explained. */
const INCIDENTS = 10;
/**
 * The histories are read this many changes back, and this many milliseconds at most: a page must not burden the ring.
 */
const CHANGES = 20;
const WEEK = 7 * 86_400_000;
/** The further changes of an incident that are named. */
const FURTHER = 5;

/** Explains the last changes of the ring from what all nodes have noted. */
export class ChangeReader {
  private last: { readonly ring: string; readonly changes: Changes } | undefined;
  private reading = false;

  constructor(private readonly client: HistoryClient | undefined) {}

  /** Returns undefined if the nodes have not answered since this ring formed, or keep no history. */
  upTo(ring: string): Changes | undefined {
    return this.last?.ring === ring ? this.last.changes : undefined;
  }

  /** Reads anew. Nodes that do not answer take some seconds. */
  async refresh(ring: string): Promise<void> {
    if (this.client === undefined || this.reading) return;
    this.reading = true;
    try {
      this.last = { ring, changes: explainAll(await askNodes(this.client, begin)) };
    } catch (error) {
      // The ring may change meanwhile, and the daemon may end or keep no history.
      if (!(error instanceof CoterieError)) throw error;
    } finally {
      this.reading = false;
    }
  }
}

/** How far back the histories have to go. */
function begin(own: NodeHistory): number {
  const [first] = changesOf(own).slice(-CHANGES);
  const week = Date.now() - WEEK;
  return first === undefined ? week : Math.max(week, beginOfIncident(own, first.ring));
}

/** Explains one incident after the other, from the last one back. */
export function explainAll({ own, others, missing }: Histories): Changes {
  const list: Change[] = [];
  for (const [verdict, changes] of explainEach(own, others)) {
    const { change, title } = verdict;
    const faults = [verdict, ...verdict.also];
    const text = faults.map(({ summary }) => summary).join(' Also: ');
    const advice = [...new Set(faults.map((fault) => fault.advice))].join(' ');
    const further = changes.filter(({ at }) => at !== change.at);
    list.push({
      ...{ at: change.at, title, text, evidence: faults.flatMap(({ evidence }) => evidence), advice },
      further: further.slice(-FURTHER).map((each) => ({ at: each.at, text: changeText(each, own.names) })),
      more: Math.max(0, further.length - FURTHER),
    });
    if (list.length === INCIDENTS) break;
  }
  const without = missingText('the history', missing, own.names) ?? '';
  const note = `The latest incidents, from the history of the nodes. "coterie history" lists all changes.`;
  return { list, note: `${note} ${without}`.trim() };
}

/** A change of the ring in words. */
export function changeText(
  { ring, members, left, joined }: Pick<RingChange, 'ring' | 'members' | 'left' | 'joined'>,
  names: Readonly<Record<string, string | undefined>>,
): string {
  if (ring === NONE) return 'the ring broke up';
  const list = (nodes: readonly number[]) => nodes.map((node) => names[node] ?? `node ${node}`).join(', ');
  const news = [
    ...(left.length > 0 ? [`${list(left)} left`] : []),
    ...(joined.length > 0 ? [`${list(joined)} joined`] : []),
  ];
  const size = members.length === 1 ? '1 node' : `${members.length} nodes`;
  return `${news.length > 0 ? news.join(', ') : 'the same nodes formed a new ring'} (ring ${ring} of ${size})`;
}
