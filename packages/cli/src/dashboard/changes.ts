import type { NodeHistory } from '@coterie/engine-history/internal';
import {
  NONE,
  beginOfIncident,
  changesOf,
  explainEach,
  missingText,
  type Histories,
} from '@coterie/engine-history/internal/cli';
import { CoterieError } from '@coterie/sdk';
import { duration } from '../live/duration.js';
import { reasonOf } from '../status/change-reason.js';
import type { RingChange, Snapshot } from '../status/snapshot.js';
import type { Change, Changes } from '../../page/update.js';
import { quorumLosses, type QuorumLoss } from './quorum-losses.js';

/** The number of incidents that are explained. */
const INCIDENTS = 10;
/**
 * The histories are read this many changes back, and this many milliseconds at most: a page must not burden the ring.
 */
const CHANGES = 20;
const WEEK = 7 * 86_400_000;
/** The further changes of an incident that are named, and likewise its losses of quorum. */
const FURTHER = 5;

const ASKING = 'The nodes are being asked for the cause…';

type Seen = Pick<Snapshot, 'node' | 'nodes' | 'changes'>;

/** Explains the last changes of the ring from what all nodes have noted. */
export class ChangeReader {
  /** The last explanation, and the rings that it covers. */
  private last: { readonly rings: ReadonlySet<string>; readonly changes: Changes } | undefined;
  /** The situations in which the last reading that succeeded, and the last one that failed, began. */
  private explained: string | undefined;
  private failed: string | undefined;
  private reading = false;

  /** @param ask reads the histories of the nodes; undefined if the node keeps no history */
  constructor(private readonly ask: ((since: typeof begin) => Promise<Histories>) | undefined) {}

  /** Have the nodes answered since this situation began? */
  hasExplained(situation: string): boolean {
    return this.explained === situation;
  }

  /** Returns the incidents that are explained, below the changes that the node has seen since. */
  changes(situation: string, { node, nodes, changes }: Seen): Changes {
    const { last } = this;
    const names = Object.fromEntries(nodes.map(({ nodeId, name }) => [nodeId, name]));
    const known = changes.findIndex(({ ring }) => last?.rings.has(ring));
    // A node's own reason is only how it noticed a change, which would mislead until the cause is known.
    const isAsking = this.ask !== undefined && this.failed !== situation && !this.hasExplained(situation);
    const newer = changes.slice(0, known < 0 ? undefined : known).map((change) => ({
      at: Date.parse(change.at),
      title: changeText(change, names),
      text: isAsking ? ASKING : reasonOf(change),
    }));
    return {
      list: [...newer, ...(last?.changes.list ?? [])],
      note: last?.changes.note ?? `As ${node === undefined ? 'this node' : `node ${node}`} has seen them.`,
    };
  }

  /** Reads anew. Nodes that do not answer take some seconds. */
  async refresh(situation: string): Promise<void> {
    if (this.ask === undefined || this.reading) return;
    this.reading = true;
    try {
      const histories = await this.ask(begin);
      const rings = new Set(changesOf(histories.own).map(({ ring }) => ring));
      this.last = { rings, changes: explainAll(histories) };
      this.explained = situation;
    } catch (error) {
      // The ring may change meanwhile, and the daemon may end or keep no history.
      if (!(error instanceof CoterieError)) throw error;
      this.failed = situation;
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
  const losses = quorumLosses(own);
  const name = own.names[own.node] ?? `node ${own.node}`;
  for (const [verdict, changes] of explainEach(own, others)) {
    const { change, title } = verdict;
    const faults = [verdict, ...verdict.also];
    const text = faults.map(({ summary }) => summary).join(' Also: ');
    const advice = [...new Set(faults.map((fault) => fault.advice))].join(' ');
    const further = changes.filter(({ at }) => at !== change.at);
    const lost = losses.filter((loss) => changes.some(({ at }) => at === loss.change));
    list.push({
      ...{
        at: change.at,
        title,
        text,
        evidence: inTimeOrder(faults.flatMap(({ evidence }) => evidence)),
        advice,
      },
      further: further.slice(-FURTHER).map((each) => ({ at: each.at, text: changeText(each, own.names) })),
      more: Math.max(0, further.length - FURTHER),
      losses: lossLines(lost, name),
    });
    if (list.length === INCIDENTS) break;
  }
  const without = missingText('the history', missing, own.names) ?? '';
  const note = `The latest incidents, from the history of the nodes. "coterie history" lists all changes.`;
  return { list, note: `${note} ${without}`.trim() };
}

/** A line without a time stays behind the line that it follows. */
function inTimeOrder<T extends { readonly at?: number | undefined }>(lines: readonly T[]): T[] {
  let time = 0;
  return lines
    .map((line) => ({ line, time: (time = line.at ?? time) }))
    .sort((a, b) => a.time - b.time)
    .map(({ line }) => line);
}

/** An incident has the title of its last fault, which may have left the quorum intact. So each loss has its own line. */
function lossLines(losses: readonly QuorumLoss[], name: string): NonNullable<Change['losses']> {
  const earlier = losses.length - FURTHER;
  return losses.slice(-FURTHER).map(({ at, until }, i) => {
    const span =
      until === undefined ? '' : ` for ${until - at < 1000 ? 'less than 1 s' : duration(until - at)}`;
    const before =
      i === 0 && earlier > 0 ? `, after ${earlier} earlier ${earlier === 1 ? 'loss' : 'losses'}` : '';
    return { at, text: `${name} lost quorum${span}${before}` };
  });
}

/** A change of the ring in words. */
function changeText(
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
