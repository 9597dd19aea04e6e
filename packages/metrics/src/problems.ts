import type { Database, LinkStatus } from '@coterie/sdk';
import { PROBLEM_KEYS, slowNodes } from '@coterie/sdk/host';
import type { Reading } from './reading.js';

/** The payload of a packet with the smallest MTU of IPv6, as in `coterie status`. */
const SMALLEST_USUAL_MTU = 1100;
const SLOW_PATHS = 'runtime.ring.slow.';

/** The problems of the node that exist as long as a key with this prefix does. */
const BY_KEY: Readonly<Record<string, string>> = {
  files_differ: 'runtime.admin.differences.files',
  settings_differ: 'runtime.admin.differences.running',
  hung_disk: 'runtime.ring.hung_disks',
  lengthened_token: 'runtime.ring.lengthened_token',
  packet_loss: 'runtime.ring.lost_percent.',
  slow_ring: 'runtime.ring.slow_percent',
  starved: 'runtime.ring.starved.',
  withdrawn: 'runtime.ring.withdrawn',
  state_lost: 'runtime.state.discarded',
  unwritable: 'runtime.state.unwritable',
};

/**
 * Lists each problem that `coterie status` reports about this node, unless the problem has a metric of its own. The
 * test `status-alerts` compares the two.
 */
export function problems(node: Reading): (readonly [source: string, kind: string])[] {
  const { database, engines } = node;
  const found = new Set(database.keys(PROBLEM_KEYS).map((key) => key.slice(PROBLEM_KEYS.length)));
  for (const [kind, prefix] of Object.entries(BY_KEY))
    if (database.keys(prefix).length > 0) found.add(`node.${kind}`);
  for (const [kind, exists] of Object.entries(conditions(node))) if (exists) found.add(`node.${kind}`);
  for (const { name } of engines)
    if (database.get(`runtime.services.${name}.failure`) !== undefined) found.add(`${name}.failure`);
  if (hasFailingProgram(database)) found.add('sam.program_failing');
  return Array.from(found, (name) => {
    const [source = '', kind = ''] = name.split('.');
    return [source, kind];
  });
}

function conditions(node: Reading): Record<string, boolean> {
  const { database, links, nodelist, observations, setting, votes } = node;
  const { members } = observations.view;
  const listed = new Set(nodelist.nodes.map(({ nodeId }) => nodeId));
  const releases = members.map((id) => setting(`runtime.ring.versions.${id}`)).filter(Boolean);
  const slowPaths = database.keys(SLOW_PATHS).flatMap((key) =>
    Array.from(setting(key).matchAll(/(\d+):(\d+)/g), ([, to, latency]) => ({
      from: Number(key.slice(SLOW_PATHS.length)),
      to: Number(to),
      latency: Number(latency),
    })),
  );
  return {
    link_closed: links.some(({ up }) => !up),
    missing_vote: lacksVote(node),
    narrow_path: links.some(hasNarrowPath),
    releases_differ: new Set(releases).size > 1,
    slow_node: slowNodes(members, slowPaths).length > 0,
    stuck: Number(setting('stats.srp.continuous_gather')) > 1,
    unencrypted:
      setting('runtime.config.transport.cipher') + setting('totem.crypto_cipher') === '' &&
      setting('totem.secauth') !== 'on' &&
      ['', 'none'].includes(setting('totem.crypto_hash')),
    // A member without a vote need not be listed.
    unlisted_member: members.some((id) => !listed.has(id) && votes?.members.get(id) !== 0),
  };
}

/** Returns whether the cluster survives no failure, but would if the listed daemons in the ring all had a vote. */
function lacksVote({ nodelist, setting, votes }: Reading): boolean {
  if (votes === undefined || setting('runtime.plugins.member.order') !== '') return false;
  const { expected, total, needed, members } = votes;
  const lacking = nodelist.nodes.filter(
    ({ nodeId }) =>
      members.get(nodeId) === 0 && setting(`runtime.peers.${nodeId}.plugins.member.version`) === '',
  ).length;
  const left = total - Math.max(...members.values());
  return lacking > 0 && total >= needed && left < needed && 2 * (left + lacking) > expected + lacking;
}

function hasNarrowPath({ peers = [] }: LinkStatus): boolean {
  const open = peers.filter(({ up }) => up);
  const usual = Math.max(SMALLEST_USUAL_MTU, ...open.map(({ mtu = 0 }) => mtu));
  return open.some(({ mtu = usual, mtuUncertain }) => mtu < usual && !mtuUncertain);
}

/** The engine sam reports only the daemon's programs, and not the programs of other supervisors. */
function hasFailingProgram(database: Database): boolean {
  return database.keys('resources.process.').some((key) => {
    const [, program, field] = /^(resources\.process\.[^.]+)\.(pause|state|failures)$/.exec(key) ?? [];
    if (field === undefined) return false;
    const { value } = database.get(key)!;
    if (field !== 'failures') return field === 'pause' || value === 'failed';
    // A program that runs again after a single failure is no cause for concern.
    return Number(value) > (database.get(`${program}.pid`) === undefined ? 0 : 1);
  });
}
