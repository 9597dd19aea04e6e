import { Prng, type Settings, type SocketTransportName } from '@coterie/testkit';
import { faultNames, type FaultName } from './draw.js';
import { linkDraws, type LinkFaultName } from './draw-links.js';
import type { Setting, Traffic } from './script.js';
import { groups } from './workload.js';

/**
 * The choices that a seed determines before a run begins: the cluster, the traffic, and the kinds of faults to inject.
 */
export interface Plan extends Setting {
  /**
   * The kinds of faults in this schedule. Runs that each use a few kinds find more bugs than runs that use all kinds
   * together (swarm testing).
   */
  readonly faults: readonly FaultName[];
  readonly steps: number;
  /** The maximum time between two faults, in milliseconds. */
  readonly gap: number;
}

const drawnApart: readonly FaultName[] = ['damage', 'crashBehindToken', 'mute', 'deafen', 'kill', 'respawn'];
/** Mostly three nodes: few bugs need more, and the time of a run grows faster than the number of nodes. */
const sizes = [1, 2, 2, 2, 3, 3, 3, 3, 3, 3, 4, 4, 4, 5, 5, 7];
const largeSizes = [16, 32, 64];
const messageSizes = [50, 50, 1400, 1400, 6000, 40_000];
/** Roughly how many packets with messages all nodes of a schedule receive together. */
const hearings = [1000, 2000, 2000, 4000, 30_000];
const PACKET_BYTES = 1400;
/** The maximum number of nodes of a cluster with sockets, where each packet costs more time. */
const MAX_NODES_OF_PLAN = 5;
/** A start time from which a 32-bit counter of milliseconds wraps soon. */
const NEAR_WRAP = 2 ** 32 - 5000;
/** Mixed into the seed, for what belongs to the accelerated windows. */
const WINDOWS = 0xacce1;
/** The same for nodes that only receive or only send. */
const ONE_WAY = 0xdeaf;
/** The same for daemons whose companions say goodbye. */
const KILLS = 0xdead;
/** The same for nodes without a vote. */
const NON_VOTERS = 0x707e;
/** The same for `totem.failure_timeout`, and its lowest value. */
const FAILURE = 0xfa11;
const MIN_FAILURE_TIMEOUT_MS = 300;
/** The same for `totem.quarantine`. */
const QUARANTINE = 0x51c;
/** A first sequence number from which 32-bit numbers wrap soon. */
const NEAR_LAST_SEQ = 0xfffffe00;

export function plan(seed: number, random: Prng): Plan {
  const nodes = random.pick(random.chance(0.001) ? largeSizes : sizes);
  const latency = random.between(0.2, 3);
  const token = Math.round(random.between(200, 600) + 20 * latency * nodes);
  const forgetful = random.chance(0.04);
  const faults = faultNames.filter((name) => !drawnApart.includes(name) && random.chance(0.3));
  if (forgetful) faults.push('damage', 'crash');
  const totem: Record<string, number | string> = { token };
  if (random.chance(0.2)) totem.window_size = random.pick([5, 20, 200]);
  if (random.chance(0.2)) totem.max_messages = random.pick([1, 5, 50]);
  if (random.chance(0.2)) totem.fail_recv_const = random.pick([20, 100]);
  const steps = 2 + random.below(8);
  const gap = random.between(100, 4 * token);
  if (random.chance(0.1)) totem.send_join = random.pick([10, 80]);
  const uptime = random.chance(0.1) ? NEAR_WRAP : 0;
  const startSeq = random.chance(0.1) ? NEAR_LAST_SEQ : 0;
  const talk = drawTraffic((steps * gap) / 2, nodes, random);
  const quorum: Record<string, number> = {};
  // With more nodes, two splits in a row can leave the tie-breaker node on both sides.
  if (nodes === 2 && random.chance(0.5)) quorum.auto_tie_breaker = 1;
  if (random.chance(0.2)) quorum.wait_for_all = 1;
  // With a generator of its own, the seeds keep their other faults.
  const own = new Prng(seed ^ WINDOWS);
  const each = Array.from({ length: nodes }, (_, i) => [i + 1, own.pick([0, 0, 3, 50])] as const);
  if (own.chance(0.3)) faults.push('crashBehindToken');
  const oneWay = new Prng(seed ^ ONE_WAY);
  if (oneWay.chance(0.3)) faults.push('mute');
  if (oneWay.chance(0.15)) faults.push('deafen');
  const kills = new Prng(seed ^ KILLS);
  if (kills.chance(0.3)) faults.push('kill');
  if (kills.chance(0.2)) faults.push('respawn');
  const failure = new Prng(seed ^ FAILURE);
  if (failure.chance(0.25))
    totem.failure_timeout = Math.max(MIN_FAILURE_TIMEOUT_MS, Math.round(token * failure.between(1, 2)));
  if (nodes >= 3 && nodes <= MAX_NODES_OF_PLAN && new Prng(seed ^ QUARANTINE).chance(0.1))
    totem.quarantine = 'yes';
  const nodelist = drawNonVoters(nodes, new Prng(seed ^ NON_VOTERS));
  // The votes decide which end of a broken link is excluded.
  if (nodelist !== undefined && !faults.includes('mesh')) faults.push('mesh');
  return {
    ...(own.chance(0.5) ? { windows: Object.fromEntries(each) } : {}),
    ...(own.chance(0.3) ? { safe: own.pick([0.05, 0.5]) } : {}),
    cluster: { nodes, seed, uptime, startSeq, config: { totem, quorum }, ...(nodelist && { nodelist }) },
    token,
    faults,
    forgetful,
    latency,
    steps,
    gap,
    talk,
  };
}

/** The {@link plan} of the seed, changed for a transport with sockets. */
export function socketPlan(seed: number, random: Prng, transport: SocketTransportName): Plan {
  const base = plan(seed, random);
  const { nodes, config } = base.cluster;
  const several = transport === 'knet';
  // A low fail_recv_const ends the ring before the transport has found out how large a packet each link carries.
  const { fail_recv_const: _, ...rest } = { ...config?.totem };
  const totem: Record<string, Settings[string]> = rest;
  const links = several ? random.pick([1, 2, 2, 2, 3]) : 1;
  if (several) {
    totem.netmtu = random.pick([1500, 8000, 8000, 60_000]);
    if (random.chance(0.4)) totem.link_mode = random.pick(['active', 'rr']);
  }
  const names = Object.keys(linkDraws) as LinkFaultName[];
  const faults = (several ? names : (['link', 'interface'] as const)).filter(() => random.chance(0.5));
  return {
    ...base,
    cluster: {
      ...base.cluster,
      transport,
      links,
      nodes: Math.min(nodes as number, MAX_NODES_OF_PLAN),
      config: { ...config, totem },
    },
    faults: [...base.faults, ...faults],
  };
}

/** Takes the vote from one or two nodes in a quarter of the clusters of three or more. */
function drawNonVoters(nodes: number, random: Prng): Record<number, Settings> | undefined {
  if (nodes < 3 || !random.chance(0.25)) return undefined;
  return Object.fromEntries([1, 2].map(() => [1 + random.below(nodes), { quorum_votes: 0 }]));
}

/** Limits the total traffic: without that a few schedules would take as long as all others together. */
function drawTraffic(duration: number, nodes: number, random: Prng): Traffic {
  const every = random.between(5, 60);
  const chance = random.between(0.05, 0.6);
  const size = random.pick(messageSizes);
  const packets = (duration / every) * nodes * groups.length * chance * (1 + size / 2 / PACKET_BYTES);
  const share = Math.min(1, random.pick(hearings) / (packets * nodes));
  return { every, chance, size, share, seed: random.below(2 ** 32) };
}
