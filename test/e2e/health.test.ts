import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readlinkSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '@coterie/sdk/internal';
import { describeWith, program, root, untilNone } from '@coterie/test-support';
import { coterie, coterieLine } from '@coterie/test-support/cluster/cli';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { newKey, readKey, writeKey } from '@coterie/test-support/cluster/keys';
import type { ClusterNode } from '@coterie/test-support/cluster/nodes';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';

const PATIENCE = 15_000;
const needs = [root, ...['setpriv', 'unshare', 'nsenter', 'prlimit'].map(program)];

describeWith(needs, 'status and doctor', function () {
  this.timeout(90_000);
  let cluster: Cluster;
  let node: ClusterNode;
  let folder: string;
  let failed = false;

  before(async () => {
    cluster = await startRing({
      nodes: 3,
      transport: 'knet',
      encrypted: true,
      prefix: () => ['unshare', '--mount'],
    });
    node = cluster.node(1);
    folder = dirname(node.runDir);
  });

  afterEach(function () {
    failed ||= this.currentTest?.state === 'failed';
  });

  after(() => endRing(cluster, failed));

  /** @param mounts shell commands, whose mounts only this doctor sees */
  function doctor(mounts = 'true'): string {
    const line = coterieLine(node, 'doctor', '-c', join(folder, 'corosync.conf'), '--name', '1');
    const args = ['--mount', 'sh', '-c', `${mounts}; exec "$@"`, 'sh', ...line];
    return spawnSync('unshare', args, { encoding: 'utf8' }).stdout;
  }

  const logs = (pattern: RegExp) =>
    untilNone(() => (pattern.test(node.log()) ? undefined : `it lacks ${pattern}`), 'the log', PATIENCE);

  const says = (pattern: RegExp) =>
    untilNone(
      async () => {
        const { output } = await coterie(node, 'status');
        return pattern.test(output) ? undefined : output;
      },
      'the status',
      PATIENCE,
    );

  it('say how many further failures the cluster survives', async () => {
    await says(/^All is well\.[^]*survives 1 more node failure\./);
    await cluster.node(3).stop();
    await says(/survives no further node failure\./);
    await cluster.start(3);
    await cluster.agree([1, 2, 3], PATIENCE);
  });

  it('find a full /dev/shm', () => {
    const mount = 'mount -t tmpfs -o size=8m tmpfs /dev/shm';
    assert.match(
      doctor(`${mount}; cat /dev/zero >/dev/shm/ballast`),
      /^error +shared memory: \/dev\/shm is full/m,
    );
    assert.match(doctor(mount), /^ok +shared memory$/m);
  });

  it('find a key file that differs from the key in use, until a reload', async () => {
    const keys = [readKey(folder), newKey()] as const;
    try {
      writeKey(folder, keys[1]);
      assert.match(doctor(), /^error +key: The key on the disk differs/m);
    } finally {
      writeKey(folder, keys[0]);
    }
    assert.match(doctor(), /^ok +key$/m);
    for (const { runDir } of cluster.nodes) writeKey(dirname(runDir), keys[1]);
    assert.equal((await coterie(node, 'reload')).code, 0);
    assert.match(doctor(), /^ok +key$/m);
  });

  it('find a state folder that is read-only for the daemon', async () => {
    const state = join(folder, 'state');
    const beside = (...command: string[]) =>
      execFileSync('nsenter', ['--mount', '-t', `${node.pid}`, ...command]);
    beside('mount', '-o', 'bind,ro', state, state);
    try {
      await says(/^The daemon cannot write to its state folder .*EROFS/);
      assert.match(doctor(), /^error +daemon: The daemon cannot write to its state folder/m);
      await logs(/error .*cannot write to its state folder/);
    } finally {
      beside('umount', '--lazy', state);
    }
    await says(/^All is well/);
  });

  it('find a read-only state folder while no daemon runs', async () => {
    const state = join(folder, 'state');
    await node.stop();
    try {
      assert.match(doctor(`mount -o bind,ro ${state} ${state}`), /^error +state folder: .*read-only/m);
      assert.match(doctor(), /^ok +state folder$/m);
    } finally {
      await cluster.start(1);
      await cluster.agree([1, 2, 3], PATIENCE);
    }
  });

  it('name the limit of a daemon that has descriptors for only some of their connections', async () => {
    // After a restart, the ring can form before the pings have marked the links as up.
    await says(/^All is well/);
    const open = new Set(readdirSync(`/proc/${node.pid}/fd`).map(Number));
    let limit = 0;
    for (let free = 0; free < 2; limit++) if (!open.has(limit)) free++;
    execFileSync('prlimit', ['--pid', `${node.pid}`, `--nofile=${limit}:`]);
    try {
      // An earlier connection may still close, and then there are enough.
      assert.match(doctor(), /^(error +daemon: .*file descriptors|ok +daemon$)/m);
    } finally {
      execFileSync('prlimit', ['--pid', `${node.pid}`, '--nofile=1024:']);
    }
  });

  it('name the limit of a daemon without free descriptors, with a remedy that works', async () => {
    // The descriptors up to libuv's spare one stay open. Later ones may be connections that are about to close.
    const isSpare = (descriptor: number): boolean =>
      ['/dev/null', '/'].includes(attempt(() => readlinkSync(`/proc/${node.pid}/fd/${descriptor}`)) ?? '');
    let limit = 3;
    while (!isSpare(limit++)) assert.ok(limit < 100);
    execFileSync('prlimit', ['--pid', `${node.pid}`, `--nofile=${limit}:`]);
    try {
      const { output } = await coterie(node, 'status');
      assert.match(output, new RegExp(`COTERIE_E_IPC_DESCRIPTORS: .* all of its ${limit} file descriptors`));
      assert.match(doctor(), /^error +daemon: .*file descriptors/m);
      await logs(/error .*no free file descriptors/);
      execFileSync('sh', ['-c', /"(prlimit .*)"/.exec(output)![1]!]);
      await says(/^All is well/);
    } finally {
      execFileSync('prlimit', ['--pid', `${node.pid}`, '--nofile=1024:']);
    }
  });

  it('do not say to start a daemon whose socket was deleted, and the daemon makes a new one', async () => {
    const socket = join(node.runDir, 'coteried.sock');
    // The daemon must not be faster than the command.
    node.pause();
    rmSync(socket);
    const { output } = await coterie(node, 'status').finally(() => node.resume());
    assert.match(output, /runs, but its socket was deleted/);
    assert.doesNotMatch(output, /start coteried|coterie dev/);
    await logs(/warning .*coteried\.sock was deleted.*listening on a new one/);
    await says(/^All is well/);
  });

  it('reach a daemon whose run folder was deleted', async () => {
    rmSync(node.runDir, { recursive: true });
    await says(/^All is well/);
  });
});
