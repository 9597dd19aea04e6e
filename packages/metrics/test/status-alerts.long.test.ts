import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportProblem, value } from '@coterie/sdk';
import { describeWith, program, ROOT, temporaryFolder } from '@coterie/test-support';
import type { ClusterOptions, SimulatedCluster } from '@coterie/testkit';
import { findings } from '../../cli/dist/status/findings.js';
import { snapshot } from '../../cli/dist/status/read-snapshot.js';
import type { RingStatus } from '../../cli/dist/status/snapshot.js';
import { problems } from '../dist/problems.js';
import type { Reading } from '../dist/reading.js';
import { observedCluster, scrape } from './scrape.js';

/** The state of a simulated cluster of three nodes, as node 1 sees it. */
interface Situation {
  readonly options?: Partial<ClusterOptions>;
  readonly fault?: (nodes: SimulatedCluster) => unknown;
  /** Keys that the daemon publishes after a fault which is not simulated here. */
  readonly keys?: Readonly<Record<string, string | number>>;
  /** Series that the daemon exports after such a fault, from other sources than these keys. */
  readonly series?: Readonly<Record<string, number>>;
  /** What the quorum engine tells `status` about the votes. */
  readonly votes?: Partial<NonNullable<RingStatus['votes']>>;
}

/** A finding of `status`, the alert that it must raise, and its cause. `StatusProblem` is followed by the kind. */
type Case = readonly [finding: RegExp, alert: string, situation: Situation];

const KNET = { transport: 'knet', links: 2 } as const;
const DEVICE = ['deviceRegistered', 'deviceAlive', 'deviceCastsVote'];
const NO_DEVICE_VOTE = { coterie_quorum_device_votes: 0 };
const WITHOUT_VOTE: Situation = {
  options: { nodelist: { 3: { quorum_votes: 0 } } },
  votes: { expected: 2, total: 2 },
};

const key = (name: string, content: string | number): Situation => ({ keys: { [name]: content } });
const crashed = (...ids: number[]): Situation => ({ fault: (nodes) => ids.forEach((id) => nodes.crash(id)) });
const line = (conditions: object): Situation => ({
  options: KNET,
  fault: ({ network }) => Object.assign(network.line(1, 2, 1), conditions),
});
const reported = (source: string, kind: string): Situation => ({
  fault: (nodes) =>
    reportProblem(nodes.node(1).executive.database, source, kind, { what: 'Reported.', hint: 'Fix it.' }),
});
const clock = (gauge: string, node: string): Situation => ({
  keys: { [`stats.shop.clock.${gauge}.ahead_ms`]: 9000 },
  series: { [`coterie_clock_error_seconds{engine="shop",clock="${node}"}`]: 9 },
});

/** For each file of `status`, one case for each place that builds a finding. */
const CASES: Readonly<Record<string, readonly Case[]>> = {
  'clock-findings.ts': [
    [/time of the engine shop/, 'ClockWrong', clock('engine', 'engine')],
    [/clock of node 2/, 'ClockWrong', clock('node.2', '2')],
  ],
  'connection-findings.ts': [[/receives nothing/, 'BrokenConnection', key('runtime.ring.unheard.2', '3')]],
  'device-findings.ts': [
    [/stopped polling/, 'QuorumDeviceDown', { votes: { flags: DEVICE.slice(0, 1) }, series: NO_DEVICE_VOTE }],
    [/qnetd/, 'QuorumDeviceDown', { votes: { flags: DEVICE.slice(0, 2) }, series: NO_DEVICE_VOTE }],
    [
      /on node 2/,
      'QuorumDeviceDown',
      { votes: { flags: DEVICE, withoutDevice: [2] }, series: NO_DEVICE_VOTE },
    ],
  ],
  'disk-findings.ts': [[/disk of node 2/, 'StatusProblem hung_disk', key('runtime.ring.hung_disks', '2')]],
  'engine-findings.ts': [
    [
      /diverged/,
      'EngineProblem',
      {
        ...key('runtime.services.shop.diverged', '1 2 against 3'),
        series: { 'coterie_engine_problem{engine="shop",kind="diverged"}': 1 },
      },
    ],
    [/cpg has failed/, 'StatusProblem failure', key('runtime.services.cpg.failure', 'a bug')],
  ],
  'findings.ts': [
    [/stuck in the gather state/, 'StatusProblem stuck', key('stats.srp.continuous_gather', 2)],
    [
      /is suspended/,
      'EngineHeld',
      { ...key('runtime.services.shop.held', 'a bug'), series: { 'coterie_engine_held{engine="shop"}': 1 } },
    ],
    [/A node is not in the ring/, 'NodeMissing', crashed(3)],
    [
      /not in this node's nodelist/,
      'StatusProblem unlisted_member',
      { fault: unlist, series: { 'coterie_problem{source="node",kind="unlisted_member"}': 1 } },
    ],
    [/not encrypted/, 'StatusProblem unencrypted', { fault: forgetCipher }],
    [/files of the nodes differ/, 'StatusProblem files_differ', key('runtime.admin.differences.files', 'x')],
    [/different settings/, 'StatusProblem settings_differ', key('runtime.admin.differences.running', 'x')],
    [/Not quorate/, 'NotQuorate', crashed(2, 3)],
  ],
  'link-findings.ts': [
    [/loopback/, 'NodeMissing', { ...crashed(3), ...key('runtime.links.7.address', '127.0.0.1') }],
    [
      /The link at .* is down/,
      'StatusProblem link_closed',
      {
        options: { nodes: 1, transport: 'udpu' },
        fault: ({ network }) => (network.interface(1, 0).up = false),
      },
    ],
    [
      /key of node 3/,
      'NodeMissing',
      { ...crashed(3), ...key('runtime.links.7.peers.3.code', 'keyMismatch') },
    ],
    [
      /no address for link 7/,
      'LinkDown',
      {
        keys: { 'runtime.links.7.up': 1, 'runtime.links.7.peers.3.code': 'noAddress' },
        series: { 'coterie_link_up{link="7",peer="3"}': 0 },
      },
    ],
    [/Link 1 to node 2 is down/, 'LinkDown', line({ cut: true })],
    [/Link 1 loses packets/, 'LinkLosesPackets', line({ loss: 0.3 })],
    [/carries only/, 'StatusProblem narrow_path', line({ mtu: 900 })],
  ],
  'plugin-findings.ts': [[/Reported/, 'StatusProblem new_kind', reported('custom', 'new_kind')]],
  'program-findings.ts': [
    [/program 42 keeps failing/, 'StatusProblem program_failing', key('resources.process.42.failures', 3)],
  ],
  'sick-findings.ts': [
    [/is flapping/, 'NodeSick', key('runtime.ring.flapping.2', 'evicted three times')],
    [/network loses packets/, 'StatusProblem packet_loss', key('runtime.ring.lost_percent.2', 10)],
    [/ring is slow/, 'StatusProblem slow_ring', key('runtime.ring.slow_percent', 40)],
  ],
  'slow-findings.ts': [[/is slow/, 'StatusProblem slow_node', key('runtime.ring.slow.3', '1:200 2:200')]],
  'stall-findings.ts': [
    [/has left the ring/, 'StatusProblem withdrawn', key('runtime.ring.withdrawn', 'it loses packets')],
    [
      /is stalled/,
      'RingStalled',
      {
        keys: { 'runtime.ring.stall.cause': 'receive', 'runtime.ring.stall.overdue': 1 },
        series: { coterie_ring_stalled_seconds: 5 },
      },
    ],
  ],
  'starved-findings.ts': [
    [/starved/, 'StatusProblem starved', key('runtime.ring.starved.2', 60)],
    [/lengthened/, 'StatusProblem lengthened_token', key('runtime.ring.lengthened_token', 4000)],
  ],
  'state-findings.ts': [
    [
      /orders is missing/,
      'EngineProblem',
      {
        fault: (nodes) => {
          nodes.disk(1).contents.stores.set('orders_1.store', { records: new Map(), damaged: false });
          nodes.restart(1);
        },
      },
    ],
    [
      /Not ready/,
      'NotReady',
      { ...key('runtime.state.waiting', 'shop waits'), series: { coterie_ready: 0 } },
    ],
    [/cannot write/, 'StatusProblem unwritable', key('runtime.state.unwritable', 'cannot write')],
    [/state was lost/, 'StatusProblem state_lost', key('runtime.state.discarded', '1: shop: forced')],
  ],
  'version-findings.ts': [
    [
      /different releases/,
      'StatusProblem releases_differ',
      { keys: { 'runtime.ring.versions.1': '0.1.9', 'runtime.ring.versions.2': '0.1.10' } },
    ],
  ],
  'vote-findings.ts': [[/node 3 has no vote/, 'StatusProblem missing_vote', WITHOUT_VOTE]],
};

/** The problems of plugins, which pass through one finding. Those with an alert of their own must raise no second one. */
const OF_PLUGINS: readonly (readonly [source: string, kind: string, alert?: string])[] = [
  ['http', 'certificate'],
  ['http', 'keys'],
  ['shop', 'backlog'],
  ['shop', 'threw'],
  ['shop', 'limit_too_large'],
  ['custom', 'failing'],
  ['custom', 'no_standby'],
  ['custom', 'limit_sessions_full'],
  ['shop', 'full', 'EngineNearlyFull'],
  ['shop', 'stranded', 'WorkStranded'],
  ['http', 'listener', 'ListenerDown'],
  ['web', 'limit_sessions_full', 'WebBudgetFull'],
  ['sam', 'singleton_down', 'SingletonDown'],
  ['sam', 'singleton_conflict', 'SingletonConflict'],
  ['sam', 'no_standby', 'SingletonWithoutStandby'],
];

const HEALTHY: Readonly<Record<string, Situation>> = {
  'three nodes': {},
  'two links': { options: KNET },
  'one node': { options: { nodes: 1 } },
  'a node without a vote beside three voters': {
    options: { nodes: 4, nodelist: { 4: { quorum_votes: 0 } } },
  },
  'a node without a vote beside one voter': {
    options: { nodes: 2, nodelist: { 2: { quorum_votes: 0 } } },
    votes: { expected: 1, total: 1, needed: 1 },
  },
  'a listed member without a vote': {
    ...WITHOUT_VOTE,
    ...key('runtime.peers.3.plugins.member.version', '1.0.0'),
  },
  'a spare, as a member sees it': {
    ...WITHOUT_VOTE,
    keys: { 'runtime.plugins.member.order': 1, 'runtime.services.member.service_id': 85 },
  },
  'nodes that are all far apart': {
    keys: { 'runtime.ring.slow.1': '2:90 3:90', 'runtime.ring.slow.2': '3:90' },
  },
  'a program that runs again after one failure': {
    keys: { 'resources.process.42.failures': 1, 'resources.process.42.pid': 43 },
  },
  "a transport's own cipher": { fault: forgetCipher, ...key('runtime.config.transport.cipher', 'tls') },
};

function forgetCipher(nodes: SimulatedCluster): void {
  nodes.node(1).executive.database.delete('totem.crypto_cipher');
}

/** Only a multicast transport, which the simulation lacks, would let an unlisted node into the ring. */
function unlist(nodes: SimulatedCluster): void {
  const { database } = nodes.node(1).executive;
  for (const name of database.keys('nodelist.node.2.')) database.delete(name);
}

/** Returns what `status` reports on node 1, and the series that Prometheus scrapes there. */
async function observe({ options, fault, keys = {}, series = {}, votes }: Situation) {
  const nodes = await observedCluster({ nodes: 3, ...options });
  fault?.(nodes);
  await nodes.run(options?.transport === undefined ? 5000 : 60_000);
  const { executive, view } = nodes.node(1);
  const { database } = executive;
  // A read makes the daemon write its statistics, which would otherwise overwrite the keys later.
  database.keys('stats.');
  for (const [name, content] of Object.entries(keys))
    database.set(name, typeof content === 'string' ? value.string(content) : value.u32(content));
  const scraped = await scrape(nodes);
  const quorate = scraped.get('coterie_quorate') === 1;
  const now = snapshot(new Map(database.keys('').map((name) => [name, database.get(name)!])), {
    ring: '1.4',
    members: [...view!.members],
    quorate,
    votes: { quorate, expected: 3, total: 3, needed: 2, flags: [], ...votes },
  });
  return {
    found: findings(now).map(({ what }) => what),
    series: { ...Object.fromEntries(scraped.series), ...series },
  };
}

/** Asserts how many alerts each selector finds after the series have kept their values for 20 minutes. */
function assertAlerts(series: Record<string, number>, counts: Record<string, 'some' | 'none'>): void {
  const target = 'job="shop",instance="a"';
  const test = {
    interval: '1m',
    input_series: Object.entries(series).map(([name, number]) => ({
      series: name.includes('{') ? name.replace('{', `{${target},`) : `${name}{${target}}`,
      values: `${number}x20`,
    })),
    promql_expr_test: Object.entries(counts).map(([selector, count]) => ({
      expr: count === 'some' ? `group(ALERTS{alertstate="firing",${selector}})` : `ALERTS{${selector}}`,
      eval_time: '20m',
      exp_samples: count === 'some' ? [{ labels: '{}', value: 1 }] : [],
    })),
  };
  const rules = join(ROOT, 'packages/metrics/share/prometheus/alerts.yml');
  const file = join(temporaryFolder('coterie-alerts-'), 'tests.yml');
  // JSON is YAML.
  writeFileSync(file, JSON.stringify({ rule_files: [rules], tests: [test] }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}

describe('the list of the problems that status reports', () => {
  it('has a case for each place that builds a finding', () => {
    const folder = join(ROOT, 'packages/cli/src/status');
    const places = readdirSync(folder)
      .filter((name) => name.endsWith('findings.ts'))
      .map((name) => [
        name,
        readFileSync(join(folder, name), 'utf8').match(/\bwhat:|one(Warning|Error)\(/g)?.length,
      ]);
    assert.deepEqual(
      Object.fromEntries(Object.entries(CASES).map(([name, cases]) => [name, cases.length])),
      Object.fromEntries(places),
    );
  });
});

describe('the metric of the plugins', () => {
  it('has the version of each plugin that runs', async () => {
    const { series } = await observe({
      keys: {
        'runtime.plugins.shop.order': 1,
        'runtime.plugins.shop.package': '@acme/shop',
        'runtime.plugins.shop.version': '1.2.0',
        'runtime.plugins.disabled.version': '1.0.0',
      },
    });
    assert.deepEqual(
      Object.keys(series).filter((name) => name.startsWith('coterie_running_plugin')),
      ['coterie_running_plugin{plugin="shop",package="@acme/shop",version="1.2.0"}'],
    );
  });
});

describe('a member that is not in the nodelist', () => {
  const withVotes = (votes: number) =>
    problems({
      database: { keys: () => [] },
      engines: [],
      links: [],
      nodelist: { nodes: [{ nodeId: 1 }] },
      observations: { view: { members: [1, 2] } },
      setting: (name: string) => (name === 'totem.secauth' ? 'on' : ''),
      votes: { members: new Map([[2, votes]]) },
    } as unknown as Reading);

  it('is a problem only if it has a vote', () => {
    assert.deepEqual(withVotes(1), [['node', 'unlisted_member']]);
    assert.deepEqual(withVotes(0), []);
  });
});

describeWith([program('promtool')], 'the shipped rules', () => {
  for (const [finding, alert, situation] of Object.values(CASES).flat())
    it(`raise ${alert} when status reports "${finding.source}"`, async () => {
      const { found, series } = await observe(situation);
      assert.match(found.join('\n'), finding);
      const [name, kind = '.*'] = alert.split(' ');
      assertAlerts(series, { [`alertname="${name}",kind=~"${kind}"`]: 'some' });
    });

  for (const [source, kind, alert = 'StatusProblem'] of OF_PLUGINS)
    it(`raise only ${alert} when ${source} reports ${kind}`, async () => {
      const { found, series } = await observe(reported(source, kind));
      assert.match(found.join('\n'), /Reported/);
      assertAlerts(series, { [`alertname="${alert}"`]: 'some', [`alertname!="${alert}"`]: 'none' });
    });

  it('raise only ActionsFailing for failing actions', async () => {
    const failing = { 'coterie_failing_actions{engine="shop"}': 1 };
    const { series } = await observe({ ...reported('shop', 'failing'), series: failing });
    assertAlerts(series, { 'alertname="ActionsFailing"': 'some', 'alertname!="ActionsFailing"': 'none' });
  });

  it('raise NodeMissing although a member without a vote makes up the number', async () => {
    const { series } = await observe({ ...crashed(3), series: { coterie_ring_members: 3 } });
    assertAlerts(series, { 'alertname="NodeMissing"': 'some' });
  });

  for (const [name, situation] of Object.entries(HEALTHY))
    it(`raise no alert when status reports nothing: ${name}`, async () => {
      const { found, series } = await observe(situation);
      assert.deepEqual(found, []);
      assertAlerts(series, { 'alertname!=""': 'none' });
    });
});
