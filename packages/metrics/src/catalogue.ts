import type { PeerStatus } from '@coterie/sdk';
import { archive } from './archive.js';
import { compatible } from './compatible.js';
import { engineCalls, isOfDefinedEngine } from './engine-calls.js';
import { counter, gauge, histogram, ofEachMatch, ofEachPlugin, type Give, type Metric } from './metric.js';
import { problems } from './problems.js';
import { nodeName, type PluginCount, type Reading } from './reading.js';

export type { Metric } from './metric.js';

const STATES = ['operational', 'gather', 'commit', 'recovery'] as const;
const PACKETS = [
  'orf_token',
  'mcast',
  'memb_join',
  'memb_commit_token',
  'memb_merge_detect',
  'token_hold_cancel',
] as const;

const REFUSALS = /^limit\.(\w+)\.refusals$/;

/** Reads a counter of the ring: `stats.srp.NAME`. */
const ring = (name: string) => (node: Reading, give: Give) => give(count(node, `stats.srp.${name}`));

/** Reads a measurement of each path that is up. */
const ofEachPath =
  (read: (path: PeerStatus) => number | undefined) =>
  ({ links }: Reading, give: Give) => {
    for (const { link, peers = [] } of links)
      for (const path of peers) {
        const measured = path.up ? read(path) : undefined;
        if (measured !== undefined) give(measured, `${link}`, `${path.nodeId}`);
      }
  };

/** All metrics but those of {@link pluginMetrics}, in the order in which people look for them. */
export const catalogue: readonly Metric[] = [
  ...compatible,
  gauge(
    'coterie_info',
    ['version', 'node_id', 'node', 'transport', 'cluster'],
    'Always 1; the labels describe the node',
    (node, give) => {
      const { nodeId } = node.nodelist.local;
      const version = node.setting('runtime.plugins.metrics.version');
      const transport = node.setting('totem.transport') || 'knet';
      give(1, version, `${nodeId}`, nodeName(node, nodeId), transport, node.setting('totem.cluster_name'));
    },
  ),
  gauge(
    'coterie_running_plugin',
    ['plugin', 'package', 'version'],
    'Always 1; the labels describe a plugin that this node runs',
    ({ database, setting }, give) => {
      for (const key of database.keys('runtime.plugins.')) {
        const [, prefix, name] = /^(runtime\.plugins\.([^.]+))\.order$/.exec(key) ?? [];
        if (name !== undefined) give(1, name, setting(`${prefix}.package`), setting(`${prefix}.version`));
      }
    },
  ),
  gauge(
    'coterie_config_version',
    [],
    'The value of `totem.config_version`, or 0 if it is not set; it should be the same on all nodes',
    ({ setting }, give) => give(Number(setting('totem.config_version'))),
  ),
  gauge(
    'coterie_up_since_seconds',
    [],
    'Start time of the daemon, in seconds since the Unix epoch',
    // This key follows a step of the clock.
    ({ setting }, give) => give(Number(setting('runtime.ring.started')) / 1000),
  ),
  gauge(
    'coterie_ring_state',
    ['state'],
    '1 for the current state: `operational`, or `gather`, `commit` or `recovery` while a new ring forms',
    ({ observations }, give) => {
      for (const state of STATES) give(observations.state === state ? 1 : 0, state);
    },
  ),
  gauge(
    'coterie_ring_info',
    ['representative', 'sequence'],
    'Always 1; the labels name the ring, and are equal on all its nodes',
    ({ observations }, give) => {
      const { representative, sequence } = observations.view.ring;
      give(1, `${representative}`, `${sequence}`);
    },
  ),
  gauge('coterie_quorate', [], '1 if this partition has quorum', ({ observations }, give) =>
    give(observations.quorate ? 1 : 0),
  ),
  gauge(
    'coterie_quorum_device_votes',
    [],
    'Votes that the quorum device casts on this node; absent without a device',
    (node, give) => {
      const { votes } = node;
      if (votes === undefined || (votes.device === undefined && node.setting('quorum.device.model') === ''))
        return;
      give([...votes.members.values()].reduce((rest, member) => rest - member, votes.total));
    },
  ),
  gauge('coterie_ring_members', [], 'Nodes in the ring', ({ observations }, give) =>
    give(observations.view.members.length),
  ),
  gauge('coterie_nodelist_nodes', [], 'Nodes in the nodelist', ({ nodelist }, give) =>
    give(nodelist.nodes.length),
  ),
  gauge(
    'coterie_member',
    ['node_id', 'node'],
    'For each node of the nodelist, 1 if it is in the ring',
    (node, give) => {
      const members = new Set(node.observations.view.members);
      for (const { nodeId, name, address } of node.nodelist.nodes)
        give(members.has(nodeId) ? 1 : 0, `${nodeId}`, name ?? address);
    },
  ),
  gauge(
    'coterie_synchronised',
    [],
    '0 while the nodes are synchronising and clients have to wait; otherwise 1',
    ({ observations }, give) => give(observations.synchronised ? 1 : 0),
  ),
  gauge(
    'coterie_ring_stalled_seconds',
    [],
    'Time for which the ring has made no progress; 0 until that time reaches the token timeout',
    ({ observations }, give) => give((observations.ringStall?.milliseconds ?? 0) / 1000),
  ),
  gauge(
    'coterie_ring_waiting_for',
    ['node_id', 'cause'],
    '1 for each node that a stalled ring waits for',
    ({ observations: { ringStall } }, give) => {
      for (const nodeId of ringStall?.nodes ?? []) give(1, `${nodeId}`, ringStall!.cause);
    },
  ),
  gauge(
    'coterie_node_sick',
    ['node_id', 'state'],
    '1 for each node that is `quarantined` or `flapping` (evicted three times in two minutes)',
    ({ sick = [] }, give) => {
      for (const [nodeId, state] of sick) give(1, nodeId, state);
    },
  ),
  counter(
    'coterie_membership_changes_total',
    ['reason'],
    'New rings, by the reason why this node left the previous ring',
    ({ changes }, give) => {
      for (const [reason, times] of changes) give(times, reason);
    },
  ),
  histogram(
    'coterie_membership_duration_seconds',
    'Downtime of a membership change: from the end of a ring until clients can use the next one',
    ({ interruptions }) => interruptions,
  ),
  histogram(
    'coterie_token_rotation_seconds',
    'Token rotation time. It is longer while the ring is idle, because a node then holds the token',
    ({ rotations }) => rotations,
  ),
  gauge('coterie_token_age_seconds', [], 'Time since the token was last received', (node, give) =>
    give(count(node, 'stats.srp.time_since_token_last_received') / 1000),
  ),
  gauge(
    'coterie_token_timeout_seconds',
    [],
    'The token timeout, after which the node forms a new ring',
    ({ setting }, give) => give(Number(setting('runtime.config.totem.token')) / 1000),
  ),
  counter('coterie_token_lost_total', ['state'], 'Lost tokens, by the state of the ring', (node, give) => {
    for (const state of STATES) give(count(node, `stats.srp.${state}_token_lost`), state);
  }),
  counter('coterie_consensus_timeouts_total', [], 'Consensus timeouts', ring('consensus_timeouts')),
  gauge(
    'coterie_gather_rounds',
    [],
    'Attempts to form a ring since the last successful attempt',
    ring('continuous_gather'),
  ),
  counter(
    'coterie_packets_total',
    ['direction', 'kind'],
    'Packets of the ring that this node has sent (`tx`) and received (`rx`); messages have the kind `mcast`',
    (node, give) => {
      for (const kind of PACKETS)
        for (const direction of ['tx', 'rx'] as const)
          give(count(node, `stats.srp.${kind}_${direction}`), direction, kind);
    },
  ),
  counter(
    'coterie_retransmissions_total',
    [],
    'Retransmissions of message packets by this node',
    ring('mcast_retx'),
  ),
  counter(
    'coterie_packets_dropped_total',
    ['reason'],
    'Dropped packets. If the reason begins with `tx_`, this node could not send them',
    ({ counts }, give) => {
      for (const [key, value] of counts) {
        const [, direction, reason = ''] =
          /^stats\.(?:srp|transport)\.(rx|tx)_dropped\.(.+)$/.exec(key) ?? [];
        if (direction !== undefined && value > 0) give(value, direction === 'tx' ? `tx_${reason}` : reason);
      }
    },
  ),
  gauge(
    'coterie_send_queue_packets',
    [],
    'Length of the send queue: packets that wait for the token',
    (node, give) => give(count(node, 'stats.pg.msg_reserved')),
  ),
  gauge(
    'coterie_send_queue_free',
    [],
    'Free space in the send queue, in packets; at 0, the node applies backpressure to clients',
    (node, give) => give(count(node, 'stats.pg.msg_queue_avail')),
  ),
  gauge(
    'coterie_link_up',
    ['link', 'peer'],
    '1 if the link reaches the node with the id `peer`. A transport that reports no peers, such as udpu, publishes one series without a peer',
    ({ links }, give) => {
      for (const { link, up, peers } of links) {
        if (peers === undefined) give(up ? 1 : 0, `${link}`, '');
        else for (const peer of peers) give(peer.up ? 1 : 0, `${link}`, `${peer.nodeId}`);
      }
    },
  ),
  gauge(
    'coterie_link_latency_seconds',
    ['link', 'peer'],
    'Mean round-trip time of a link that is up. Present only if the transport measures it, as knet does',
    ofEachPath(({ latency }) => latency && latency / 1000),
  ),
  gauge(
    'coterie_link_min_latency_seconds',
    ['link', 'peer'],
    'Shortest round-trip time in the last 8 seconds or the last 6 pings, whichever takes longer. It reacts faster than the mean. Present only if the transport measures it, as knet does',
    ofEachPath(({ minLatency }) => minLatency && minLatency / 1000),
  ),
  gauge(
    'coterie_link_loss_ratio',
    ['link', 'peer'],
    'Fraction of the recent pings that were lost; 0 unless the loss is sustained. Present only if the transport measures it, as knet does',
    ofEachPath(({ latency, loss = 0 }) => (latency === undefined ? undefined : loss)),
  ),
  gauge(
    'coterie_link_mtu_bytes',
    ['link', 'peer'],
    'Maximum payload of a packet on the link, as in `coterie status`; packet loss can lower it. Present only if the transport measures it, as knet does',
    ofEachPath(({ mtu }) => mtu),
  ),
  gauge(
    'coterie_broken_connection',
    ['from', 'to'],
    '1 if the node with the id `to` receives nothing from the node with the id `from`. Absent while all connections work',
    (node, give) => {
      for (const { nodeId: to } of node.nodelist.nodes)
        for (const from of node.setting(`runtime.ring.unheard.${to}`).split(' ').filter(Boolean))
          give(1, from, `${to}`);
    },
  ),
  counter(
    'coterie_service_messages_total',
    ['service', 'direction'],
    'Messages of each engine that this node has sent (`tx`) and received (`rx`)',
    ({ counts }, give) => {
      for (const [key, value] of counts) {
        const [, service, direction] = /^runtime\.services\.(.+)\.\d+\.(rx|tx)$/.exec(key) ?? [];
        if (service !== undefined) give(value, service, direction!);
      }
    },
  ),
  counter(
    'coterie_engine_failures_total',
    ['engine'],
    'Errors that an engine has thrown',
    ofEachPlugin('failures'),
  ),
  counter(
    'coterie_engine_slow_handlers_total',
    ['engine'],
    'Slow engine calls that delayed the token',
    ofEachPlugin('slow_handlers'),
  ),
  counter(
    'coterie_engine_divergences_total',
    ['engine'],
    'How often nodes found that their replicated states differ',
    ofEachPlugin('divergences'),
  ),
  counter('coterie_engine_restarts_total', ['engine'], 'Restarts after a failure', ofEachPlugin('restarts')),
  gauge(
    'coterie_engine_held',
    ['engine'],
    '1 if programs cannot currently use the engine; `coterie status` says why',
    ({ engines }, give) => {
      for (const { name, serving } of engines) give(serving ? 0 : 1, name);
    },
  ),
  gauge(
    'coterie_engine_problem',
    ['engine', 'kind'],
    "1 if the engine's replicated state needs an operator's attention; `coterie status` says what to do",
    ({ engines }, give) => {
      for (const { name, problems } of engines) for (const kind of new Set(problems)) give(1, name, kind);
    },
  ),
  gauge(
    'coterie_problem',
    ['source', 'kind'],
    '1 for each problem that `coterie status` reports on this node and that has no metric of its own. The source is a plugin, or `node`',
    (node, give) => {
      for (const [source, kind] of problems(node)) give(1, source, kind);
    },
  ),
  counter(
    'coterie_refusals_total',
    ['source', 'limit'],
    'Requests and connections that were refused because a limit was reached; `coterie status` says what to do',
    ofEachMatch(REFUSALS),
  ),
  gauge(
    'coterie_program_state',
    ['program', 'state'],
    '1 for the current state of a program from the `sam` section on this node: `running`, `standby`, `waiting for quorum`, `stopped` or `failed`',
    ({ programs = [] }, give) => {
      for (const { name, state } of programs) give(1, name, state);
    },
  ),
  counter(
    'coterie_program_restarts_total',
    ['program'],
    'Restarts of the program after failures on this node',
    ({ programs = [] }, give) => {
      for (const { name, restarts } of programs) give(restarts, name);
    },
  ),
  ...engineCalls,
  ...archive,
  gauge(
    'coterie_ready',
    [],
    '1 if every replicated engine is serving on this node and no plugin marks the node as not ready',
    ({ engines, observations }, give) =>
      give(Number(!observations.unready?.length && engines.every(({ waiting }) => waiting === undefined))),
  ),
  gauge('coterie_clients', ['service'], 'Connected clients', ({ engines }, give) => {
    for (const { name, clients } of engines) give(clients, name);
  }),
  counter(
    'coterie_clients_disconnected_total',
    ['reason'],
    'Disconnected clients, by reason: the client `left`, it fell `behind` with its events, or the daemon `closed` the connection',
    ({ observations }, give) => {
      for (const [reason, times] of Object.entries(observations.disconnected)) give(times, reason);
    },
  ),
  counter(
    'coterie_stalls_total',
    [],
    'Scheduling pauses of the daemon that took a large part of the token timeout',
    ({ observations }, give) => give(observations.stalls),
  ),
  histogram('coterie_event_loop_delay_seconds', 'Event loop lag', ({ loopDelays }) => loopDelays),
  gauge(
    'coterie_memory_bytes',
    ['kind'],
    'Memory of the process: `resident` (RSS), the used JavaScript `heap`, and `external` buffers',
    (_, give) => {
      const { rss, heapUsed, external } = process.memoryUsage();
      give(rss, 'resident');
      give(heapUsed, 'heap');
      give(external, 'external');
    },
  ),
];

/** The counters that have metrics of their own. */
const COMMON = new Set(['failures', 'slow_handlers', 'restarts', 'divergences']);

/** A metric for each name under which plugins count something themselves. */
export function pluginMetrics({ plugins }: Reading): readonly Metric[] {
  const byName = new Map<string, PluginCount[]>();
  for (const counted of plugins) {
    if (COMMON.has(counted.name) || REFUSALS.test(counted.name) || isOfDefinedEngine(counted.name)) continue;
    // Prometheus knows only these characters in names.
    const name = `coterie_plugin_${counted.name.replace(/[^A-Za-z0-9_]/g, '_')}`;
    const others = byName.get(name);
    if (others === undefined) byName.set(name, [counted]);
    else others.push(counted);
  }
  return Array.from(byName, ([name, counts]) => ({
    type: 'untyped',
    name,
    labels: ['engine'],
    help: 'Counted by a plugin',
    read: (_, give) => {
      for (const { plugin, value } of counts) give(value, plugin);
    },
  }));
}

function count({ counts }: Reading, key: string): number {
  return counts.get(key) ?? 0;
}
