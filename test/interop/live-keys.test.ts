import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root, untilNone } from '@coterie/test-support';
import { Background } from '@coterie/test-support/cluster/background';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';

const PATIENCE = 15_000;
const STRANGER = 3;
const needs = [root, ...['gcc', 'ip', 'nsenter', 'setpriv', 'corosync-cmapctl'].map(program)];

describeWith(needs, 'keys that corosync-cmapctl sets in a running coteried', function () {
  this.timeout(60_000);
  let hosts: Hosts;
  let cluster: Cluster;

  before(async () => {
    hosts = await Hosts.create([1, 2, STRANGER]);
    cluster = Cluster.create(
      { transport: 'knet', nodes: ['coteried', 'coteried'], library: 'libcpg' },
      hosts,
    );
    await cluster.start(1, 2);
    await cluster.agree([1, 2], PATIENCE);
  });

  after(() => cluster.dispose(false));

  async function cmapctl(...args: string[]): Promise<string> {
    const { code, output } = await cluster.node(1).run('corosync-cmapctl', ...args);
    assert.equal(code, 0, output);
    return output;
  }

  const set = (key: string, type: string, value: string) => cmapctl('-s', key, type, value);
  const counter = async (key: string) =>
    Number(new RegExp(`^${key} .*= (\\d+)$`, 'm').exec(await cmapctl('-m', 'stats', 'stats.'))?.[1] ?? 0);

  const logs = (pattern: RegExp, read = () => cluster.node(1).log()) =>
    untilNone(() => (pattern.test(read()) ? undefined : `it lacks ${pattern}`), 'the log', PATIENCE);

  /** What node 1 logs while it forms two rings, and so synchronises one in between. */
  async function logOfNewRings(): Promise<string> {
    const { length } = cluster.node(1).log();
    const news = () => cluster.node(1).log().slice(length);
    for (const rings of [1, 2]) {
      await set('runtime.force_gather', 'str', 'yes');
      await logs(new RegExp(`(: members 1 2[^]*){${rings}}`), news);
    }
    return news();
  }

  it('switch debug messages on and off', async () => {
    assert.doesNotMatch(await logOfNewRings(), / debug /);
    await set('logging.debug', 'str', 'on');
    assert.match(await logOfNewRings(), / debug /);
    await cmapctl('-d', 'logging.debug');
    assert.doesNotMatch(await logOfNewRings(), / debug /);
  });

  it('switch on the debug messages of one subsystem', async () => {
    await set('logging.logger_subsys.SYNC.debug', 'str', 'on');
    assert.match(await logOfNewRings(), / debug +\[SYNC/);
    await cmapctl('-d', 'logging.logger_subsys.SYNC.debug');
  });

  it('open a log file, and say why if that fails', async () => {
    const file = join(cluster.folder, 'second.log');
    await set('logging.to_logfile', 'str', 'yes');
    await set('logging.logfile', 'str', file);
    await set('logging.logfile', 'str', join(file, 'below'));
    await logs(/logging.logfile has no effect: cannot open/, () => readFileSync(file, 'utf8'));
    await cmapctl('-d', 'logging.logfile');
  });

  it('have a line in the log if their value is invalid', async () => {
    await set('logging.debug', 'str', 'loud');
    await logs(/logging\.debug.*loud/);
    await set('totem.knet_compression_model', 'str', 'lz4');
    await logs(/totem\.knet_compression_model has no effect/);
    await cmapctl('-d', 'logging.debug', 'totem.knet_compression_model');
  });

  it("change knet's MTU", async () => {
    await set('totem.knet_mtu', 'u32', '900');
    await untilNone(
      async () => {
        const mtu = await counter('stats.knet.node2.link0.mtu');
        return mtu > 0 && mtu <= 900 ? undefined : `it is ${mtu}`;
      },
      'the MTU',
      PATIENCE,
    );
  });

  it("switch on knet's compression", async () => {
    await set('totem.knet_compression_model', 'str', 'zlib');
    await set('totem.knet_compression_level', 'i32', '6');
    await untilNone(
      async () => {
        await cluster.exchange(2000, 5);
        return (await counter('stats.knet.handle.tx_compressed_packets')) > 0 ? undefined : 'there are none';
      },
      'compressed packets',
      PATIENCE,
    );
  });

  it('let packets from unlisted addresses reach knet', async () => {
    const send = `const s = require('node:dgram').createSocket('udp4');
      setInterval(() => s.send('x', 5405, '${hosts.address(1)}'), 50)`;
    const stranger = new Background(hosts.on(STRANGER, process.execPath, '-e', send));
    const counted = (key: string) =>
      untilNone(async () => ((await counter(key)) >= 20 ? undefined : 'it does not grow'), key, PATIENCE);
    try {
      await counted('stats.transport.rx_dropped.unlisted');
      assert.ok((await counter('stats.transport.rx_dropped.short')) < 20);
      await set('totem.block_unlisted_ips', 'str', 'no');
      await counted('stats.transport.rx_dropped.short');
    } finally {
      await stranger.end('SIGKILL');
    }
  });

  it('write the state dump', async () => {
    const dump = join(cluster.folder, '1', 'state', 'state-dump.json');
    await set('runtime.blackbox.dump_state', 'str', 'yes');
    await untilNone(() => (existsSync(dump) ? undefined : 'it is missing'), 'the dump', PATIENCE);
    assert.match(await cmapctl('-g', 'runtime.blackbox.dump_state'), /= no/);
  });
});
