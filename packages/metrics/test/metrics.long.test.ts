import assert from 'node:assert/strict';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { value } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { catalogue } from '@coterie/metrics';
import { get, metrics, observedCluster, scrape } from './scrape.js';

const CPG = 2;

describe('the metrics of a node', () => {
  it('show the ring, its members and their votes', async () => {
    const nodes = await observedCluster({
      nodes: 3,
      nodelist: { 1: { name: 'one', quorum_votes: 2 }, 2: { name: 'two' }, 3: { name: 'three' } },
    });
    const before = await scrape(nodes);
    const expected = {
      ha_cluster_corosync_quorate: 1,
      'ha_cluster_corosync_quorum_votes{type="expected_votes"}': 4,
      'ha_cluster_corosync_quorum_votes{type="highest_expected"}': 4,
      'ha_cluster_corosync_quorum_votes{type="total_votes"}': 4,
      'ha_cluster_corosync_quorum_votes{type="quorum"}': 3,
      'ha_cluster_corosync_member_votes{node_id="1",node="one",local="true"}': 2,
      'ha_cluster_corosync_member_votes{node_id="3",node="three",local="false"}': 1,
      ha_cluster_corosync_ring_errors: 0,
      coterie_ring_members: 3,
      coterie_nodelist_nodes: 3,
      'coterie_member{node_id="3",node="three"}': 1,
      coterie_synchronised: 1,
      coterie_token_timeout_seconds: 1,
      'coterie_ring_state{state="operational"}': 1,
      'coterie_ring_state{state="gather"}': 0,
    };
    for (const [series, wanted] of Object.entries(expected)) assert.equal(before.get(series), wanted, series);

    nodes.crash(3);
    await nodes.settled();
    const after = await scrape(nodes);
    assert.equal(after.get('coterie_ring_members'), 2);
    assert.equal(after.get('coterie_member{node_id="3",node="three"}'), 0);
    assert.equal(after.get('ha_cluster_corosync_quorum_votes{type="total_votes"}'), 3);
    assert.equal(
      after.series.has('ha_cluster_corosync_member_votes{node_id="3",node="three",local="false"}'),
      false,
    );
  });

  it('name an engine whose data the node would ignore, and the node is not ready', async () => {
    const nodes = await observedCluster({ nodes: 1 });
    assert.equal((await scrape(nodes)).get('coterie_ready'), 1);
    nodes.disk(1).contents.stores.set('orders_1.store', { records: new Map(), damaged: false });
    nodes.restart(1);
    await nodes.settled();
    const after = await scrape(nodes);
    assert.equal(after.get('coterie_engine_problem{engine="orders",kind="missing"}'), 1);
    assert.equal(after.get('coterie_ready'), 0);
  });

  it('count the refusals of each limit, and the node stays ready', async () => {
    const store = defineEngine({
      name: 'store',
      maxBytes: 1000,
      tables: { rows: table<string>() },
      commands: { grow: ({ rows }) => void rows.set('row', '.'.repeat(2000)) },
      queries: { huge: () => '.'.repeat(2_000_000) },
    });
    const nodes = await observedCluster({ nodes: 1, plugins: [metrics, store] });
    const client = nodes.use(store);
    for (const call of [client.grow, client.grow, client.huge]) await assert.rejects(call());
    const after = await scrape(nodes);
    assert.equal(after.get('coterie_refusals_total{source="store",limit="full"}'), 2);
    assert.equal(after.get('coterie_refusals_total{source="store",limit="too_large"}'), 1);
    assert.equal(after.get('coterie_problem{source="store",kind="limit_full"}'), 1);
    assert.equal((await get(nodes, 1, '/readyz')).status, 200);
  });

  it('name broken connections', async () => {
    const nodes = await observedCluster({ nodes: 3 });
    const broken = 'coterie_broken_connection{from="1",to="2"}';
    assert.ok(!(await scrape(nodes)).series.has(broken));
    nodes.node(1).executive.database.set('runtime.ring.unheard.2', value.string('1'));
    assert.equal((await scrape(nodes)).get(broken), 1);
  });

  it('count changes of the membership by their reason, and how long they took', async () => {
    const nodes = await observedCluster({ nodes: 3 });
    const before = await scrape(nodes);
    assert.equal(before.get('coterie_membership_changes_total{reason="start"}'), 1);
    nodes.crash(3);
    await nodes.settled();
    const after = await scrape(nodes);
    const lost = 'coterie_membership_changes_total{reason="the token was lost"}';
    assert.equal(after.get(lost) - (before.series.get(lost) ?? 0), 1);
    assert.equal(
      after.sum('coterie_membership_changes_total') - before.sum('coterie_membership_changes_total'),
      1,
    );
    const durations = 'coterie_membership_duration_seconds_count';
    assert.equal(after.get(durations) - before.get(durations), 1);
    assert.equal(after.get('coterie_token_lost_total{state="operational"}'), 1);
  });

  it('count a forced ring under the label that it has always had', async () => {
    const nodes = await observedCluster({ nodes: 3 });
    nodes.node(1).executive.database.set('runtime.force_gather', value.string('yes'));
    await nodes.run(1000);
    assert.equal((await scrape(nodes)).get('coterie_membership_changes_total{reason="interface change"}'), 1);
  });

  it('measure each rotation of the token', async () => {
    const nodes = await observedCluster({ nodes: 3 });
    const before = await scrape(nodes);
    const after = await scrape(nodes);
    const difference = (series: string) => after.get(series) - before.get(series);
    const tokens = difference('coterie_packets_total{direction="rx",kind="orf_token"}');
    assert.ok(tokens > 0);
    assert.equal(difference('coterie_token_rotation_seconds_count'), tokens);
    // The rotations fill the time between the scrapes.
    const seconds = difference('coterie_token_rotation_seconds_sum');
    assert.ok(seconds > 0.5 && seconds < 1.5, `${seconds} s`);
    assert.equal(
      after.get('coterie_token_rotation_seconds_bucket{le="+Inf"}'),
      after.get('coterie_token_rotation_seconds_count'),
    );
  });

  it('see how late the event loop is, and when it stalls', async () => {
    const nodes = await observedCluster({ nodes: 2 });
    nodes.node(1).process.pause(1100);
    await nodes.run(1100);
    await nodes.settled();
    const after = await scrape(nodes);
    assert.equal(after.get('coterie_stalls_total'), 1);
    const longer = (bound: string) =>
      after.get('coterie_event_loop_delay_seconds_count') -
      after.get(`coterie_event_loop_delay_seconds_bucket{le="${bound}"}`);
    assert.equal(longer('0.5'), 1);
    assert.equal(longer('2'), 0);
  });

  it('count programs by the engine, and how their connections ended', async () => {
    const nodes = await observedCluster({ nodes: 2 });
    const clients = [nodes.node(1).connect(CPG), nodes.node(1).connect(CPG)];
    assert.equal((await scrape(nodes)).get('coterie_clients{service="cpg"}'), 2);
    clients[0]!.disconnect();
    const after = await scrape(nodes);
    assert.equal(after.get('coterie_clients{service="cpg"}'), 1);
    assert.equal(after.get('coterie_clients_disconnected_total{reason="left"}'), 1);
  });

  it('do not go back when a program clears the statistics', async () => {
    const nodes = await observedCluster({ nodes: 2 });
    const before = await scrape(nodes);
    const { database } = nodes.node(1).executive;
    database.set('stats.clear.all', value.u8(1));
    assert.equal(database.get('stats.srp.operational_entered')?.value, 0n);
    const after = await scrape(nodes);
    for (const { name } of catalogue.filter(({ type }) => type === 'counter'))
      assert.ok(after.sum(name) >= before.sum(name), name);
  });

  it('leave out the names of ha_cluster_exporter if the configuration says so', async () => {
    const nodes = await observedCluster({ nodes: 1, config: { metrics: { compatible_names: 'no' } } });
    const { text } = await scrape(nodes);
    assert.doesNotMatch(text, /ha_cluster/);
    assert.match(text, /^coterie_ring_members 1$/m);
  });

  it('keep names of users as text', async () => {
    const hostile = 'a"} 1\\n';
    const nodes = await observedCluster({ nodes: 1, nodelist: { 1: { name: hostile } } });
    const after = await scrape(nodes);
    assert.equal(after.get('coterie_member{node_id="1",node="a\\"} 1\\\\n"}'), 1);
  });

  it('have at most 400 series for 16 nodes with two links', async () => {
    const nodes = await observedCluster({ nodes: 16, links: 2, transport: 'knet' });
    const { series } = await scrape(nodes);
    const own = [...series.keys()].filter((name) => !name.startsWith('coterie_plugin_'));
    assert.ok(own.length <= 400, `${own.length} series`);
  });
});

describe('a scrape', () => {
  it('gets the text of the last one within a second', async () => {
    const nodes = await observedCluster({ nodes: 2 });
    const first = await get(nodes, 1, '/metrics');
    nodes.node(1).connect(CPG);
    assert.equal((await get(nodes, 1, '/metrics')).body, first.body);
    assert.equal((await scrape(nodes)).get('coterie_clients{service="cpg"}'), 1);
  });

  it('leaves nothing in memory', async function () {
    this.timeout(60_000);
    const nodes = await observedCluster({ nodes: 1 });
    const scrapes = async (count: number) => {
      for (let i = 0; i < count; i++) await scrape(nodes);
    };
    // A leak shows in every batch. The compiler and V8's cache of printed numbers fill up in the first ones.
    let left = Infinity;
    for (let batch = 0; batch < 8 && left >= 100; batch++) {
      const before = heap();
      await scrapes(1000);
      left = (heap() - before) / 1000;
    }
    assert.ok(left < 100, `${left} bytes of each scrape`);
  });
});

/** Bytes of the heap that are in use, garbage left out. */
function heap(): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  collect();
  return process.memoryUsage().heapUsed;
}
