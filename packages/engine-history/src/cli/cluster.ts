import { CsError, type NodeId } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { readHistory, type NodeHistory } from '@coterie/sdk/history';
import type { HistoryClient } from '../client.js';
import { alignClocks } from '../explain/changes.js';

/** A node without an answer. `absent`: it is not in the ring. `silent`: it is. `none`: it keeps no such lines. */
export interface Missing {
  readonly node: NodeId;
  readonly state: 'absent' | 'silent' | 'none';
}

/** What the nodes have recorded. */
export interface Histories {
  readonly own: NodeHistory;
  readonly others: readonly NodeHistory[];
  readonly missing: readonly Missing[];
}

/**
 * Asks all nodes what they have recorded.
 * @param since finds out from this node's history how far back the others are needed, in milliseconds since 1970
 * @throws ServiceError if this node keeps no history
 */
export async function askNodes(
  client: HistoryClient,
  since: (own: NodeHistory) => number,
): Promise<Histories> {
  const own = await readBack(client, client.node, (history) => reaches(history, since(history)));
  const begin = since(own);
  const others: NodeHistory[] = [];
  const missing: Missing[] = [];
  for (const { node, state } of await client.nodes()) {
    if (node === client.node) continue;
    if (state !== 'answers') {
      missing.push({ node, state });
      continue;
    }
    try {
      const isEnough = (found: NodeHistory) => reaches(alignClocks(own, [found])[1]!, begin);
      others.push(await readBack(client, node, isEnough));
    } catch (error) {
      missing.push({ node, state: stateAfter(error) });
    }
  }
  return { own, others, missing };
}

/** The names of the nodes by id, as the daemon knows them. */
export async function nodeNames(client: HistoryClient): Promise<NodeHistory['names']> {
  const { head, lines } = await client.read(client.node, 'history');
  return readHistory([head, ...lines].join('\n'), client.node).names;
}

/** Why a node that had answered does not do so any more. @throws the error, if the node is not the reason */
export function stateAfter(error: unknown): Missing['state'] {
  if (!(error instanceof ServiceError)) throw error;
  if (error.csError === CsError.NOT_SUPPORTED) return 'none';
  return error.csError === CsError.NOT_EXIST ? 'absent' : 'silent';
}

/** Does the history say on which ring the node was at that time? */
function reaches({ records }: NodeHistory, time: number): boolean {
  return records.some(({ kind, at }) => (kind === 'ring' || kind === 'left') && at < time);
}

/** Reads a history from its end until there is enough of it. */
async function readBack(
  client: HistoryClient,
  node: NodeId,
  isEnough: (history: NodeHistory) => boolean,
): Promise<NodeHistory> {
  const lines: (readonly string[])[] = [];
  let head = '';
  const history = () => readHistory([head, ...lines.toReversed().flat()].join('\n'), node);
  for await (const page of client.pages(node, 'history')) {
    lines.push(page.lines);
    head = page.head;
    // Looking after each page would take long for long histories.
    if ((lines.length & (lines.length - 1)) !== 0) continue;
    const found = history();
    if (isEnough(found)) return found;
  }
  return history();
}
