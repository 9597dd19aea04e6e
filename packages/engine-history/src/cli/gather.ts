import { isRunning, paint, printable, runningCluster, unlessHung } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { NodeHistory } from '@coterie/sdk/history';
import { HistoryClient } from '../client.js';
import type { DaemonState } from '../explain/own-death.js';
import { askNodes, type Histories, type Missing } from './cluster.js';
import { historyAt, stateFolders } from './source.js';

/** Where the histories are. */
export interface Places {
  /** Finds the run folder of the daemon that is asked. */
  readonly runDir: () => string;
  /** Undefined if the user has named none. */
  readonly stateDir: string | undefined;
  /** Node of the development cluster. */
  readonly node: number | undefined;
  /** Copies of the state folders of other nodes. */
  readonly copies: readonly string[];
}

export interface Gathered extends Histories {
  readonly daemon: DaemonState;
}

/**
 * The histories of all nodes that the daemon can ask. If no daemon runs, or the user has named a state folder, those on
 * this machine. `since` is as for {@link askNodes}.
 */
export async function gather(places: Places, since: (own: NodeHistory) => number): Promise<Gathered> {
  const { stateDir, node, copies } = places;
  const runDir = stateDir === undefined ? places.runDir() : '';
  const daemon = stateDir === undefined ? await daemonAt(runDir) : 'unknown';
  await using client = typeof daemon === 'string' ? undefined : daemon;
  const copied = await Promise.all(copies.map(historyAt));
  if (client === undefined) {
    const [own, ...neighbours] = await stateFolders(stateDir, node);
    const others = await Promise.all(neighbours.map(historyAt));
    return {
      own: await historyAt(own),
      others: [...others, ...copied],
      missing: [],
      daemon: daemon === 'absent' ? daemon : 'unknown',
    };
  }
  const heard = await askNodes(client, since);
  // The folders of a development cluster are here, also those of nodes that are down.
  const isHere = runningCluster(process.cwd())?.nodes.some((each) => each.runDir === runDir) ?? false;
  const [, ...neighbours] = isHere ? await stateFolders(undefined, client.node) : [];
  const found = await Promise.all(neighbours.map((folder) => historyAt(folder).catch(() => undefined)));
  return {
    ...withCopies(heard, [...copied, ...found.filter((each) => each !== undefined)]),
    daemon: 'running',
  };
}

/** A copy takes the place of a node that does not answer. */
function withCopies({ own, others, missing }: Histories, copies: readonly NodeHistory[]): Histories {
  const all = [...others];
  for (const copy of copies) if (![own, ...all].some(({ node }) => node === copy.node)) all.push(copy);
  return { own, others: all, missing: missing.filter(({ node }) => !all.some((each) => each.node === node)) };
}

/** Returns the state of a daemon that cannot ask the others. */
async function daemonAt(runDir: string): Promise<HistoryClient | 'absent' | 'unknown'> {
  try {
    return await unlessHung(runDir, (signal) => HistoryClient.connect({ runDir, wait: 0, signal }));
  } catch (error) {
    if (!(error instanceof CoterieError)) throw error;
    // A daemon that is starting has no socket yet.
    if (error.code === 'COTERIE_E_CLIENT_ABSENT') return isRunning(runDir) ? 'unknown' : 'absent';
    process.stderr.write(
      `${paint.quiet(`The daemon cannot ask the other nodes: ${printable(error.message)}`)}\n`,
    );
    return 'unknown';
  }
}

const reasons = { absent: 'not in the ring', silent: 'no response', none: 'not recorded' } as const;

/** Says whose history, or whatever `what` names, is missing. Returns undefined if none is missing. */
export function missingText(
  what: string,
  missing: readonly Missing[],
  names: Readonly<Record<string, string>>,
): string | undefined {
  if (missing.length === 0) return undefined;
  const nodes = missing.map(({ node, state }) => {
    const name = names[node] ?? `node ${node}`;
    return `${name} (${reasons[state]})`;
  });
  return `Without ${what} of ${nodes.join(', ')}.`;
}
