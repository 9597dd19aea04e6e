import { unlessHung } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { readStatusKeys } from '../status/read-status-keys.js';
import { snapshot } from '../status/read-snapshot.js';
import { ifInstalled, ringStatus } from '../status/ring.js';
import { positions, text, words, type Keys } from '../status/keys.js';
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
    const keys = new Map([...(await readStatusKeys(runDir)), ...(await readKeys(runDir, ['quorum.']))]);
    const status = snapshot(keys, await ringStatus(runDir, keys));
    const node =
      status.node ??
      Number(text(keys, 'runtime.daemon.node') ?? keys.get('runtime.votequorum.this_node_id')?.value);
    return { keys, status, view: viewOf(keys, status, node, await votesAt(runDir, keys, status)) };
  }).catch(() => undefined);
}

export function viewOf(keys: Keys, status: Snapshot, node: number, votes: View['votes']): View {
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
    voters: votersIn(keys),
    hasBadDisk: status.unwritable !== undefined || keys.has('runtime.state.lagging'),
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

function votersIn(keys: Keys): View['voters'] {
  const retired: readonly string[] = text(keys, 'quorum.retired_engines')?.match(/[\w-]+/g) ?? [];
  return Object.fromEntries(
    positions(keys, 'runtime.services.')
      .filter((name) => !retired.includes(name))
      .map((name) => [name, words(text(keys, `runtime.services.${name}.voters`)).map(Number)] as const)
      .filter(([, voters]) => voters.length > 0),
  );
}

/** The nodelist cannot serve, because an operator can change votes at run time. */
async function votesAt(runDir: string, keys: Keys, { nodes }: Snapshot): Promise<View['votes']> {
  await using client = await ifInstalled(QuorumClient.connect({ runDir }));
  if (client === undefined || !(await client.hasProvider())) return 'all';
  const info = await ifInstalled(client.info());
  if (info === undefined) return 'unknown';
  const device = info.flags.deviceCastsVote ? info.device.votes : 0;
  // This is the opposite of `byMajority` in the rules of votequorum.
  const { twoNode, autoTieBreaker, lastManStanding, allowDownscale } = info.flags;
  const listed = nodes.reduce((sum, { votes = 0 }) => sum + votes, 0);
  const isLenient =
    [twoNode, autoTieBreaker, lastManStanding, allowDownscale, info.device.votes > 0].includes(true) ||
    nodes.some(({ votes = 0 }) => votes > 1) ||
    (Number(keys.get('quorum.expected_votes')?.value) || listed) < listed;
  return { own: info.votes, device, total: info.totalVotes, needed: info.quorum, isLenient };
}
