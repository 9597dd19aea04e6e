import { unlessHung } from '@coterie/cli-kit';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { readStatusKeys } from '../status/read-status-keys.js';
import { snapshot } from '../status/read-snapshot.js';
import { ifInstalled, ringStatus } from '../status/ring.js';
import { text, type Keys } from '../status/keys.js';
import type { Snapshot } from '../status/snapshot.js';
import type { View } from './protocol.js';

export interface Reading {
  readonly view: View;
  readonly keys: Keys;
  readonly status: Snapshot;
}

/** Returns undefined if the daemon does not answer, as during its start. */
export function readDaemon(runDir: string): Promise<Reading | undefined> {
  return unlessHung(runDir, async () => {
    const keys = await readStatusKeys(runDir);
    const status = snapshot(keys, await ringStatus(runDir, keys));
    const node =
      status.node ??
      Number(text(keys, 'runtime.daemon.node') ?? keys.get('runtime.votequorum.this_node_id')?.value);
    return { keys, status, view: viewOf(status, node, await votesAt(runDir)) };
  }).catch(() => undefined);
}

export function viewOf(status: Snapshot, node: number, votes: View['votes']): View {
  const { nodes, daemonsWithoutVote = [], problems = [], bugs = [] } = status;
  const own = (status.pluginProblems ?? []).filter((problem) => problem.node === undefined);
  const reported = (kind: string): string[] =>
    own.filter((problem) => problem.kind === kind).map(({ what }) => what);
  const missing = problems.find(({ kind, serves }) => kind === 'missing' && !serves);
  return {
    node,
    release: status.versions?.[node],
    ring: status.ring,
    // A program that has joined the ring without a vote is deployed by its own means.
    members: nodes
      .filter(
        ({ member, votes: own, nodeId }) => member && (own !== 0 || daemonsWithoutVote.includes(nodeId)),
      )
      .map(({ nodeId }) => nodeId),
    absent: nodes.filter(({ member, votes: own }) => !member && own !== 0).map(({ nodeId }) => nodeId),
    votes,
    waiting: status.ready === true ? undefined : (status.waiting ?? 'it is starting'),
    blocked:
      status.waitingCode === 'unfitRows'
        ? reported('unfit').join(' ')
        : missing && `the engine ${missing.engine} ${missing.text}`,
    bugs: [...reported('threw'), ...bugs.map((bug) => `the engine ${bug.engine}: ${bug.text}`)],
    problems: Object.fromEntries(own.map(({ source, kind, what }) => [`${source}.${kind}`, what])),
    plugins: Object.fromEntries(
      status.plugins
        .filter(({ packageName }) => !packageName.startsWith('@coterie/'))
        .map(({ packageName, version }) => [packageName, version]),
    ),
  };
}

/** The nodelist cannot serve, because an operator can change votes at run time. */
async function votesAt(runDir: string): Promise<View['votes']> {
  await using client = await ifInstalled(QuorumClient.connect({ runDir }));
  if (client === undefined || !(await client.hasProvider())) return 'all';
  const info = await ifInstalled(client.info());
  if (info === undefined) return 'unknown';
  const device = info.flags.deviceCastsVote ? info.device.votes : 0;
  return { own: info.votes, device, total: info.totalVotes, needed: info.quorum };
}
