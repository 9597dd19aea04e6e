import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root, ROOT, untilNone } from '@coterie/test-support';
import { Background } from '@coterie/test-support/cluster/background';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';

const PATIENCE = 30_000;
const needs = [
  root,
  ...['gcc', 'ip', 'iptables', 'nsenter', 'setpriv', 'corosync', 'ha_cluster_exporter', 'prometheus'].map(
    program,
  ),
];

const OURS = 'http://127.0.0.1:9864';
const EXPORTER = 'http://127.0.0.1:9664';
const PROMETHEUS = 'http://127.0.0.1:9090';

/** The settings of docs/reference/monitoring.md for the dashboards of ha_cluster_exporter, for a single node. */
function documentedSettings(): string {
  const page = readFileSync(join(ROOT, 'docs/reference/monitoring.md'), 'utf8');
  const [, yaml = ''] =
    /^## Dashboards of ha_cluster_exporter\n[^]*?^```yaml\n([^]*?)^```$/m.exec(page) ?? [];
  const single = yaml.replace(/\['node-1:(\d+)'.*\]/g, "['127.0.0.1:$1']");
  assert.equal(single.match(/127\.0\.0\.1/g)?.length, 2, yaml);
  return single;
}

/** The nodes are on hosts of their own, and so are the ports of everything that asks them. */
describeWith(needs, 'Prometheus with a corosync and a coteried that have the section metrics', function () {
  this.timeout(120_000);
  const CORO = 1;
  const COTERIE = 2;
  const running: Background[] = [];
  let hosts: Hosts;
  let cluster: Cluster;

  before(async () => {
    hosts = await Hosts.create([CORO, COTERIE], { links: 2 });
    const sections = 'metrics {\n  compatible_names: yes\n}\n';
    const nodes = ['corosync', 'coteried'] as const;
    cluster = Cluster.create({ transport: 'knet', token: 3000, nodes, library: 'libcpg', sections }, hosts);
    await cluster.start(CORO, COTERIE);
    await cluster.agree([CORO, COTERIE], PATIENCE);
  });

  after(async () => {
    await cluster?.dispose(false);
    await Promise.all(running.map((each) => each.end('SIGKILL')));
  });

  const start = (id: number, ...command: string[]) => {
    const started = new Background(cluster.node(id).beside(...command));
    running.push(started);
    return started;
  };

  /** Asks from the host of a node. Returns nothing while the server starts: it refuses connections, and then answers 503. */
  const get = async (id: number, url: string): Promise<string> => {
    const script =
      'fetch(process.argv[1]).then(async (got) => got.status === 503 || process.stdout.write(await got.text()))';
    const { code, output } = await cluster.node(id).run(process.execPath, '-e', script, url);
    return code === 0 ? output : '';
  };

  /** The series about corosync, without those of links: the exporter does not find these with corosync 3. */
  const ofCorosync = (text: string): string[] =>
    text
      .split('\n')
      .filter((line) => /^ha_cluster_corosync_(?!ring)/.test(line))
      // The order of labels has no meaning.
      .map((line) => line.replace(/\{(.*)\}/, (_, labels: string) => `{${labels.split(',').sort().join()}}`))
      .sort();

  it('finds the same with ha_cluster_exporter on both', async () => {
    const found: string[][] = [];
    for (const id of [CORO, COTERIE]) {
      const exporter = start(id, 'ha_cluster_exporter', '--web.listen-address=127.0.0.1:9664');
      await untilNone(
        async () => {
          found[id] = ofCorosync(await get(id, `${EXPORTER}/metrics`));
          return found[id].length > 0 ? undefined : exporter.tail;
        },
        `metrics of node ${id}`,
        PATIENCE,
      );
    }
    assert.equal(found[CORO]!.length, 7, found[CORO]!.join('\n'));
    const elsewhere = found[CORO]!.map((line) =>
      line.replace(/local="(true|false)"/, (_, local) => `local="${local !== 'true'}"`),
    );
    assert.deepEqual(found[COTERIE], elsewhere.sort());
  });

  it('finds the same in coteried itself', async () => {
    const own = ofCorosync(await get(COTERIE, `${OURS}/metrics`));
    assert.deepEqual(own, ofCorosync(await get(COTERIE, `${EXPORTER}/metrics`)));
  });

  describe('with the documented settings', () => {
    /** The values of a query, by job. */
    const query = async (expression: string): Promise<Record<string, string>> => {
      const answer = await get(COTERIE, `${PROMETHEUS}/api/v1/query?query=${encodeURIComponent(expression)}`);
      if (answer === '') return {};
      const { data } = JSON.parse(answer) as {
        data: { result: { metric: { job: string }; value: [number, string] }[] };
      };
      return Object.fromEntries(data.result.map(({ metric, value }) => [metric.job, value[1]]));
    };
    const becomes = (expression: string, value: string) =>
      untilNone(
        async () => {
          const values = await query(expression);
          return JSON.stringify(values) === JSON.stringify({ 'my-cluster': value })
            ? undefined
            : JSON.stringify(values);
        },
        expression,
        PATIENCE,
      );

    before(() => {
      const folder = join(cluster.folder, `${COTERIE}`);
      const config = join(folder, 'prometheus.yml');
      const alerts = join(ROOT, 'packages/metrics/share/prometheus/alerts.yml');
      const global = `global: { scrape_interval: 1s, scrape_timeout: 1s }\nrule_files: ['${alerts}']\n`;
      writeFileSync(config, global + documentedSettings());
      const data = join(folder, 'prometheus');
      const place = [`--config.file=${config}`, `--storage.tsdb.path=${data}`];
      start(COTERIE, 'prometheus', ...place, '--web.listen-address=127.0.0.1:9090');
    });

    it('answers the queries of the overview of clusters', async () => {
      const quorate = 'ha_cluster_corosync_quorate';
      await becomes(`sum by (job) (${quorate}) / count by (job) (${quorate})`, '1');
      await becomes(`count by (job) (${quorate} == 1)`, '1');
    });

    it('answers the queries of the details of a cluster, under the instance of the exporter', async () => {
      const instance = 'instance="127.0.0.1:9664"';
      for (const type of ['expected_votes', 'highest_expected', 'total_votes', 'quorum'])
        await becomes(`ha_cluster_corosync_quorum_votes{${instance}, type="${type}"}`, '2');
      await becomes(`ha_cluster_corosync_quorate{${instance}}`, '1');
      await becomes(`ha_cluster_corosync_ring_errors{${instance}}`, '0');
    });

    it('sees a link that is down', async () => {
      await hosts.deafen(COTERIE, CORO, 1);
      await becomes('ha_cluster_corosync_ring_errors', '1');
      await becomes('coterie_link_up{link="1"}', '0');
      await becomes('coterie_ring_members', '2');
    });
  });
});
