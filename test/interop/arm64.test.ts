import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describeWith, program, root, ROOT } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { Arm64, arm64Needs } from './arm64.js';

const needs = [
  root,
  ...arm64Needs,
  ...['corosync', 'gcc', 'ip', 'iptables', 'nsenter', 'setpriv'].map(program),
];
/** Factor by which timeouts are longer, because the processor is emulated. */
const SLOWNESS = 10;
const PATIENCE = 90_000;

describeWith(needs, 'the native parts on arm64', function () {
  this.timeout(2 * PATIENCE);
  let arm64: Arm64;
  let cluster: Cluster;

  before(() => (arm64 = new Arm64()));
  after(() => cluster?.dispose(false));

  /** Runs a test file of a package on arm64, and returns what mocha has said. */
  function mocha(test: string): string {
    const [qemu, ...args] = arm64.command('/usr/bin/node');
    const command = [
      join(ROOT, 'node_modules/mocha/bin/mocha.js'),
      '--no-config',
      '--timeout',
      `${PATIENCE}`,
    ];
    return execFileSync(qemu!, [...args, ...command, join(ROOT, 'packages', test)], { encoding: 'utf8' });
  }

  it('encrypt and open packets like those for x64', () => {
    assert.match(mocha('transport-knet/dist-test/sealer.test.js'), /✔\S* is native by default/);
  });

  it('write and read a store for durable state', () => {
    assert.match(mocha('store-leveldb/dist-test/restore.test.js'), /✔\S* fills an empty folder/);
  });

  it('carry messages between programs of libcpg, in a ring with a corosync on x64', async () => {
    const native = { COTERIE_KNET_SEALING: 'native', COTERIE_UDP_SOCKETS: 'native' };
    const plan = {
      transport: 'knet',
      encrypted: true,
      token: 10_000,
      slowness: SLOWNESS,
      nodes: ['coteried', 'corosync'],
      library: 'libcpg',
      node: arm64.command('/usr/bin/node', native),
    } as const;
    cluster = Cluster.create(plan, await Hosts.create([1, 2]));
    await cluster.start(1, 2);
    await cluster.agree([1, 2], PATIENCE);
    await cluster.exchange(1000, 200, PATIENCE);
    cluster.mustBeRight();
  });

  it('serve programs of libqb for arm64', async () => {
    const run = async (tool: string, ...args: string[]): Promise<string> => {
      const { code, output } = await cluster.node(1).run(...arm64.command(`/usr/sbin/${tool}`), ...args);
      assert.equal(code, 0, output);
      return output;
    };
    await run('corosync-cmapctl', '-s', 'arm64.answer', 'u32', '42');
    assert.equal(await run('corosync-cmapctl', '-g', 'arm64.answer'), 'arm64.answer (u32) = 42\n');
    assert.match(await run('corosync-quorumtool', '-s'), /^Quorate: +Yes$/m);
  });
});
