import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { describeWith, freeTcpPort, program, untilNone } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';

const HOST = '127.0.0.1';
const PATIENCE = 20_000;

describeWith([program('setpriv')], 'monitoring of a ring of daemons', function () {
  this.timeout(120_000);
  let cluster: Cluster;
  let url: string;
  let port: number;
  let failed = true;

  before(async () => {
    cluster = await startRing({ nodes: 3 });
    port = await freeTcpPort();
    url = `http://${HOST}:${port}`;
  });
  after(() => endRing(cluster, failed));

  const metrics = async () => {
    const response = await fetch(`${url}/metrics`);
    assert.equal(response.status, 200);
    return response.text();
  };
  const valueOf = (text: string, series: string) =>
    Number(
      text
        .split('\n')
        .find((line) => line.startsWith(`${series} `))
        ?.slice(series.length) ?? assert.fail(series),
    );

  it('begins when a reload finds the section', async () => {
    await assert.rejects(fetch(`${url}/livez`));
    const { folder, nodes } = cluster;
    appendFileSync(join(folder, '1', 'corosync.conf'), `metrics {\n  listen: ${HOST}:${port}\n}\n`);
    process.kill(nodes[0]!.pid, 'SIGHUP');
    await untilNone(
      async () => {
        const status = await fetch(`${url}/readyz?quorate`).then(
          (response) => response.status,
          (error: unknown) => String(error),
        );
        return status === 200 ? undefined : String(status);
      },
      'an answer',
      PATIENCE,
    );
  });

  it('takes at most 400 series from a daemon with all plugins', async () => {
    const series = (await metrics())
      .split('\n')
      .filter((line) => /^(coterie|ha_cluster)_(?!plugin_)/.test(line));
    assert.ok(series.length > 100 && series.length <= 400, `${series.length} series`);
  });

  it('does not disturb the ring with 1,000 clients that keep their connections', async () => {
    const before = await metrics();
    const clients = Array.from({ length: 1000 }, (_, i): Socket => {
      const socket = connect(port, HOST);
      socket.on('error', () => undefined);
      // The others say nothing, or ask and do not read.
      if (i % 3 === 1) socket.write(`GET / HTTP/1.1\r\n${'a: b\r\n'.repeat(i)}`);
      if (i % 3 === 2) socket.pause().write('GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n');
      return socket;
    });
    await cluster.exchange(300, 1000);
    for (const client of clients) client.destroy();
    let after = '';
    await untilNone(
      async () => {
        after = await metrics().catch(() => '');
        return after === '' ? 'there is none' : undefined;
      },
      'an answer',
      PATIENCE,
    );
    for (const series of ['coterie_membership_duration_seconds_count', 'coterie_stalls_total'])
      assert.equal(valueOf(after, series), valueOf(before, series), series);
    assert.equal(valueOf(after, 'coterie_token_lost_total{state="operational"}'), 0);
    failed = false;
  });
});
