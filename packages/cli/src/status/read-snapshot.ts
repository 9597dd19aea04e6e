import type { GatherReason, LinkDownReason } from '@coterie/sdk';
import { clockErrors } from './clock-errors.js';
import { formerTimeouts } from './former-timeouts.js';
import { number, positions, text, time, words, type Keys } from './keys.js';
import { pluginProblems } from './plugin-problems.js';
import { pluginVersions, UNKNOWN, type PluginVersions } from './plugin-versions.js';
import type {
  BrokenConnection,
  FailingProgram,
  LinkStatus,
  NodeStatus,
  PluginStatus,
  RingChange,
  RingStatus,
  SlowPath,
  Snapshot,
  Stall,
  StateProblem,
} from './snapshot.js';
import { toleratedFailures } from './tolerance.js';

/** The number of the engine that `@coterie/member` adds to its node. */
const MEMBER_SERVICE = 85;

export function snapshot(keys: Keys, ring: RingStatus): Snapshot {
  const all = nodes(keys, ring.members, ring.votes?.nonVoters);
  const hungDisks = words(text(keys, 'runtime.ring.hung_disks')).map(Number);
  const node = number(keys.get(`nodelist.node.${number(keys.get('nodelist.local_node_pos'))}.nodeid`));
  const corosync = words(text(keys, 'runtime.ring.corosync'))
    .map(Number)
    .filter((id) => ring.members.includes(id));
  const running = pluginVersions(
    keys,
    node ?? number(keys.get('runtime.votequorum.this_node_id')),
    ring.members.filter((id) => !corosync.includes(id)),
  );
  const embedded = number(keys.get('runtime.services.member.service_id')) === MEMBER_SERVICE;
  return {
    node,
    cluster: text(keys, 'totem.cluster_name') ?? '',
    ...protection(keys),
    ring: ring.ring,
    started: time(keys, 'runtime.ring.started'),
    changes: changes(keys),
    quorate: ring.quorate,
    votes: ring.votes,
    survives: toleratedFailures(ring, all),
    daemonsWithoutVote: embedded ? [] : daemonsWithoutVote(keys, ring.members, running),
    device: text(keys, 'quorum.device.model'),
    nodes: all,
    corosync,
    versions: versions(keys, ring.members),
    plugins: plugins(keys),
    pluginVersions: running,
    ...archive(keys),
    links: links(keys),
    broken: broken(keys),
    slow: slow(keys),
    ...starvation(keys),
    ...formerTimeouts(keys),
    stall: stall(keys),
    ...(hungDisks.length > 0 && { hungDisks }),
    ...sickNodes(keys),
    withdrawn: text(keys, 'runtime.ring.withdrawn'),
    ready: keys.has('runtime.state.ready') ? number(keys.get('runtime.state.ready')) === 1 : undefined,
    waiting: text(keys, 'runtime.state.waiting'),
    waitingCode: text(keys, 'runtime.state.code') ?? unfitRows(keys, ring),
    problems: stateProblems(keys),
    otherWaits: text(keys, 'runtime.state.other_waits'),
    unwritable: text(keys, 'runtime.state.unwritable'),
    discarded: text(keys, 'runtime.state.discarded')?.replace(/^\d+: /, ''),
    aside: engineTexts(keys, 'held').map(({ engine, text: reason }) => ({ engine, reason })),
    bugs: engineTexts(keys, 'diverged', 'failure'),
    pluginProblems: pluginProblems(keys),
    clocks: clockErrors(keys),
    failing: failingPrograms(keys),
    differences: {
      files: text(keys, 'runtime.admin.differences.files'),
      running: text(keys, 'runtime.admin.differences.running'),
    },
    ...(embedded && { embedded }),
    counters: Object.fromEntries(
      [...keys]
        .filter(([key]) => key.startsWith('stats.srp.'))
        .map(([key, value]) => [key.slice(10), number(value) ?? 0]),
    ),
  };
}

/** A node that has become ready stays so, whatever rows the others write. Without quorum, its rows may be outdated. */
function unfitRows(keys: Keys, { quorate }: RingStatus): 'unfitRows' | undefined {
  const isBlocked = positions(keys, 'runtime.state.blocking.unfit.').length > 0;
  return isBlocked && quorate && keys.has('runtime.state.waiting') ? 'unfitRows' : undefined;
}

/** @param nonVoters the members without a vote, which need not be listed */
export function nodes(
  keys: Keys,
  members: readonly number[],
  nonVoters: readonly number[] = [],
): NodeStatus[] {
  const last = changes(keys);
  const since = (nodeId: number) =>
    members.includes(nodeId)
      ? time(keys, `runtime.ring.members.${nodeId}`)
      : last.find(({ left }) => left.includes(nodeId))?.at;
  const listed = positions(keys, 'nodelist.node.').map((position): NodeStatus => {
    const prefix = `nodelist.node.${position}`;
    const nodeId = number(keys.get(`${prefix}.nodeid`)) ?? 0;
    return {
      nodeId,
      name: text(keys, `${prefix}.name`),
      address: text(keys, `${prefix}.ring0_addr`) ?? '',
      member: members.includes(nodeId),
      votes: number(keys.get(`${prefix}.quorum_votes`)) ?? 1,
      since: since(nodeId),
    };
  });
  const unlisted = members.filter((id) => listed.every(({ nodeId }) => nodeId !== id));
  for (const nodeId of unlisted) {
    const address = /ip\(([^)]*)\)/.exec(text(keys, `runtime.members.${nodeId}.ip`) ?? '')?.[1] ?? '';
    const votes = nonVoters.includes(nodeId) ? 0 : undefined;
    listed.push({ nodeId, name: undefined, address, member: true, votes, since: since(nodeId) });
  }
  return listed.sort((a, b) => a.nodeId - b.nodeId);
}

/** A member without a vote is usually not in a daemon's nodelist. If it is, its plugins show that it is a member. */
function daemonsWithoutVote(keys: Keys, members: readonly number[], running: PluginVersions): number[] {
  return nodes(keys, members)
    .filter(({ member, votes }) => member && votes === 0)
    .map(({ nodeId }) => nodeId)
    .filter((node) => (running['member']?.[node] ?? UNKNOWN) === UNKNOWN);
}

function versions(keys: Keys, members: readonly number[]): Record<string, string> {
  return Object.fromEntries(
    members.flatMap((node) => {
      const version = text(keys, `runtime.ring.versions.${node}`);
      return version === undefined ? [] : [[node, version] as const];
    }),
  );
}

function archive(keys: Keys): Pick<Snapshot, 'archive'> {
  const folder = text(keys, 'runtime.archive.folder');
  if (folder === undefined) return {};
  const times = (name: string): Record<string, string> =>
    Object.fromEntries(
      positions(keys, `runtime.archive.${name}.`).flatMap((engine) => {
        const at = time(keys, `runtime.archive.${name}.${engine}`);
        return at === undefined ? [] : [[engine, at] as const];
      }),
    );
  const bytes = number(keys.get('runtime.archive.bytes')) ?? 0;
  const limited = number(keys.get('runtime.archive.limited')) === 1;
  return { archive: { folder, bytes, limited, since: times('since'), gapEnds: times('gap_end') } };
}

function changes(keys: Keys): RingChange[] {
  const numbers = positions(keys, 'runtime.ring.changes.').map(Number);
  return numbers
    .sort((a, b) => b - a)
    .map((position) => {
      const prefix = `runtime.ring.changes.${position}`;
      const list = (name: string) => words(text(keys, `${prefix}.${name}`)).map(Number);
      const reason = text(keys, `${prefix}.reason`) ?? '';
      return {
        at: time(keys, `${prefix}.at`) ?? '',
        ring: text(keys, `${prefix}.ring`) ?? '',
        members: list('members'),
        joined: list('joined'),
        left: list('left'),
        reason,
        code: (text(keys, `${prefix}.code`) as GatherReason | undefined) || undefined,
      };
    });
}

/** The plugins in the order in which they start. */
export function plugins(keys: Keys): PluginStatus[] {
  const order = (name: string): number => number(keys.get(`runtime.plugins.${name}.order`)) ?? Infinity;
  const names = positions(keys, 'runtime.plugins.').sort((a, b) => order(a) - order(b));
  return names.map((name): PluginStatus => {
    const prefix = `runtime.plugins.${name}`;
    return {
      name,
      kind: text(keys, `${prefix}.kind`) ?? '',
      packageName: text(keys, `${prefix}.package`) ?? '',
      version: text(keys, `${prefix}.version`) ?? '',
      provides: words(text(keys, `${prefix}.provides`)),
      requires: words(text(keys, `${prefix}.requires`)),
      services: words(text(keys, `${prefix}.services`)),
      injects: words(text(keys, `${prefix}.injects`)),
      speaks: `${number(keys.get(`runtime.services.${name}.wire`)) ?? ''}`,
      section: text(keys, `${prefix}.section`) ?? '',
      directory: text(keys, `${prefix}.directory`) ?? '',
      importTime: number(keys.get(`${prefix}.import_time_ms`)),
      problems: words(text(keys, `${prefix}.problems`)),
    };
  });
}

/** Unless the transport has a cipher of its own, this reads the settings as totem_get_crypto of corosync does. */
function protection(keys: Keys): Pick<Snapshot, 'transport' | 'encryption' | 'exposed'> {
  const transport = text(keys, 'totem.transport') ?? 'knet';
  const own = text(keys, 'runtime.config.transport.cipher');
  if (own !== undefined) return { transport, encryption: own, exposed: false };
  const [cipher, hash] = ['crypto_cipher', 'crypto_hash'].map((name) => text(keys, `totem.${name}`));
  const on = text(keys, 'totem.secauth') === 'on';
  const both = [cipher ?? (on ? 'aes256' : 'none'), hash ?? (on ? 'sha256' : 'none')];
  const encryption = both.some((one) => one !== 'none') ? both.join('/') : 'none';
  return { transport, encryption, exposed: encryption === 'none' && cipher === undefined };
}

/** Each link, followed by its paths to the members. */
function links(keys: Keys): LinkStatus[] {
  return positions(keys, 'runtime.links.').flatMap((link) => {
    const prefix = `runtime.links.${link}`;
    const peers = positions(keys, `${prefix}.peers.`);
    return [
      linkAt(keys, prefix, Number(link), undefined),
      ...peers.map((peer) => linkAt(keys, `${prefix}.peers.${peer}`, Number(link), Number(peer))),
    ];
  });
}

function linkAt(keys: Keys, prefix: string, link: number, peer: number | undefined): LinkStatus {
  const latency = number(keys.get(`${prefix}.latency_us`));
  const reason = text(keys, `${prefix}.reason`);
  const loss = number(keys.get(`${prefix}.loss_percent`));
  return {
    link,
    address: text(keys, `${prefix}.address`) ?? '',
    up: number(keys.get(`${prefix}.up`)) === 1,
    reason,
    code: text(keys, `${prefix}.code`) as LinkDownReason | undefined,
    peer,
    latency: latency === undefined ? undefined : latency / 1000,
    mtu: number(keys.get(`${prefix}.mtu`)),
    ...(keys.has(`${prefix}.mtu_uncertain`) && { mtuUncertain: true }),
    ...(loss !== undefined && { loss: loss / 100 }),
  };
}

function broken(keys: Keys): BrokenConnection[] {
  return positions(keys, 'runtime.ring.unheard.').flatMap((to) =>
    words(text(keys, `runtime.ring.unheard.${to}`)).map((from) => ({ from: Number(from), to: Number(to) })),
  );
}

function sickNodes(keys: Keys): Pick<Snapshot, 'sick' | 'quarantine' | 'lossy' | 'slowPercent'> {
  const sick = (['quarantined', 'flapping'] as const).flatMap((state) =>
    positions(keys, `runtime.ring.${state}.`).map((node) => ({
      node: Number(node),
      state,
      evidence: text(keys, `runtime.ring.${state}.${node}`) ?? '',
    })),
  );
  const lossy = percentages(keys, 'runtime.ring.lost_percent.');
  const slowPercent = number(keys.get('runtime.ring.slow_percent'));
  return {
    ...(sick.length > 0 && { sick }),
    ...(text(keys, 'totem.quarantine') === 'yes' && { quarantine: true }),
    ...(lossy.length > 0 && { lossy }),
    ...(slowPercent !== undefined && { slowPercent }),
  };
}

function percentages(keys: Keys, prefix: string): { node: number; percent: number }[] {
  return positions(keys, prefix).map((node) => ({
    node: Number(node),
    percent: number(keys.get(`${prefix}${node}`)) ?? 0,
  }));
}

function starvation(keys: Keys): Pick<Snapshot, 'starved' | 'lengthenedToken'> {
  const starved = percentages(keys, 'runtime.ring.starved.');
  const lengthenedToken = number(keys.get('runtime.ring.lengthened_token'));
  return { ...(starved.length > 0 && { starved }), ...(lengthenedToken ? { lengthenedToken } : {}) };
}

function slow(keys: Keys): SlowPath[] {
  return positions(keys, 'runtime.ring.slow.').flatMap((from) =>
    words(text(keys, `runtime.ring.slow.${from}`)).map((path) => {
      const [to, latency] = path.split(':');
      return { from: Number(from), to: Number(to), latency: Number(latency) };
    }),
  );
}

function stall(keys: Keys): Stall | undefined {
  const cause = text(keys, 'runtime.ring.stall.cause');
  if (cause === undefined) return undefined;
  return {
    cause,
    nodes: words(text(keys, 'runtime.ring.stall.nodes')).map(Number),
    reason: text(keys, 'runtime.ring.stall.reason') ?? cause,
    overdue: number(keys.get('runtime.ring.stall.overdue')) === 1,
  };
}

function stateProblems(keys: Keys): StateProblem[] {
  const prefix = 'runtime.state.problem.';
  return [...keys.keys()].flatMap((key) => {
    const [engine, kind] = key.startsWith(prefix) ? key.slice(prefix.length).split('.') : [];
    if (!engine || !kind) return [];
    const serves = text(keys, `runtime.state.serves.${engine}.${kind}`) === 'yes';
    return { engine, kind, text: text(keys, key) ?? '', serves };
  });
}

/** Reads the keys `runtime.services.ENGINE.KIND` of all engines. */
function engineTexts<K extends string>(
  keys: Keys,
  ...kinds: K[]
): { engine: string; kind: K; text: string }[] {
  return positions(keys, 'runtime.services.').flatMap((engine) =>
    kinds.flatMap((kind) => {
      const found = text(keys, `runtime.services.${engine}.${kind}`);
      return found === undefined ? [] : [{ engine, kind, text: found }];
    }),
  );
}

function failingPrograms(keys: Keys): FailingProgram[] {
  return positions(keys, 'resources.process.').flatMap((id) => {
    const prefix = `resources.process.${id}`;
    const pause = number(keys.get(`${prefix}.pause`));
    const failures = number(keys.get(`${prefix}.failures`));
    // A program that runs again after a single failure is no cause for concern.
    const again = (failures ?? 0) > (keys.has(`${prefix}.pid`) ? 1 : 0);
    if (pause === undefined && !again && text(keys, `${prefix}.state`) !== 'failed') return [];
    const reason = text(keys, `${prefix}.last_failure`) ?? text(keys, `${prefix}.reason`) ?? 'it has failed';
    const output = text(keys, `${prefix}.last_output`)?.split('\n');
    // libsam does not name itself, and its ids are process ids too.
    const own =
      (text(keys, `${prefix}.supervisor`) ?? (/^\d+$/.test(id) ? 'libsam' : 'coteried')) === 'coteried';
    return {
      name: text(keys, `${prefix}.name`) ?? id,
      reason,
      pause,
      failures,
      supervisor: own ? undefined : id,
      ...(output && { output }),
    };
  });
}
