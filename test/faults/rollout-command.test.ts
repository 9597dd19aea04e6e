import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  describeWith,
  file,
  isAlive,
  program,
  root,
  rotate,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { packStock } from '@coterie/test-support/projects/stock-plugin';
import { OPERATOR, SshCluster, SSHD, type Layout } from './ssh-cluster.js';

const PATIENCE = 300_000;

interface Case extends Layout {
  readonly title: string;
  run(cluster: SshCluster): Promise<void>;
}

/** The table at the end, if all nodes are ready with this version. */
const allRun = ({ ids }: SshCluster, version: string): RegExp =>
  new RegExp(ids.map((id) => `node${id} +${id} +stock@${version} +ready\n`).join(''));

/** Waits until the node's part of an interrupted rollout has ended. */
const isFree = (cluster: SshCluster, id: number): Promise<unknown> =>
  until(
    async () => (await cluster.machine(id).run('flock', '/run/coterie.rollout', 'true')).code === 0,
    'the lock',
    PATIENCE,
  );

async function installsGoodVersion(cluster: SshCluster): Promise<void> {
  const tarball = packStock(cluster.folder, '2.0.0');
  await cluster.whileWriting(() =>
    cluster.rollout(tarball).ends(0, allRun(cluster, '2.0.0'), /^(?![^]*warning)/),
  );
  const pids = cluster.ids.map((id) => cluster.pid(id));
  await cluster.rollout(tarball, '--json').ends(0, /(runs these plugins already\n.*){2}/, /"stock": "2.0.0"/);
  assert.deepEqual(
    cluster.ids.map((id) => cluster.pid(id)),
    pids,
  );
}

async function takesBackFailingVersion(cluster: SshCluster): Promise<void> {
  const files = (id: number): string[] =>
    ['package.json', 'package-lock.json'].map((name) =>
      cluster.machine(id).read(join(cluster.plugins, name)),
    );
  const before = cluster.ids.map(files);
  const tarball = packStock(cluster.folder, '2.0.0', { failsOn: 'node2' });
  await cluster.whileWriting(() =>
    cluster
      .rollout(tarball)
      .ends(1, /node2 has failed: [^]*is too old/, /are back on node2, node1\./, allRun(cluster, '1.0.0')),
  );
  assert.deepEqual(cluster.ids.map(files), before);
}

const singleton = temporaryFolder('coterie-singleton-');
writeFileSync(
  join(singleton, 'run'),
  `cd ${singleton}; exec 9>lock; flock -n 9 || echo overlap >>runs; hostname >>runs; exec sleep 9999`,
);
const TWO_NODE = { nodes: 2, quorum: ['two_node: 1'] };

const CASES: readonly Case[] = [
  { title: 'installs a good version, and skips all nodes when it is repeated', run: installsGoodVersion },
  {
    title: 'installs a good version in a generated daemon',
    isGenerated: true,
    ...TWO_NODE,
    run: installsGoodVersion,
  },
  { title: 'takes back a version that cannot start on the second node', run: takesBackFailingVersion },
  {
    title: 'takes back a version in a generated daemon',
    isGenerated: true,
    ...TWO_NODE,
    run: takesBackFailingVersion,
  },
  {
    title: 'takes back a version that the rows do not fit, long before the timeout',
    ...TWO_NODE,
    run: (cluster) =>
      cluster.whileWriting(() =>
        cluster
          .rollout(packStock(cluster.folder, '2.0.0', { isUnfit: true }))
          .ends(1, /node1 has failed: In the engine stock, .* fit the new schema/, allRun(cluster, '1.0.0')),
      ),
  },
  {
    title: 'refuses a second operator, and leaves a node to go back alone when the command is killed',
    ...TWO_NODE,
    run: (cluster) =>
      cluster.whileWriting(async () => {
        const crashesAt = join(cluster.folder, 'crash');
        writeFileSync(cluster.gate, '');
        const first = cluster.rollout(packStock(cluster.folder, '2.0.0', { crashesAt }));
        await first.says(/node1 changes its plugins/);
        await cluster.rollout().ends(1, /node1: another rollout is working/);
        rmSync(cluster.gate);
        await first.says(/node1 restarts/);
        process.kill(-first.child.pid!, 'SIGKILL');
        writeFileSync(crashesAt, '');
        await isFree(cluster, 1);
        await cluster.shows(1, /stock .*1\.0\.0/, 'plugins');
      }),
  },
  {
    title: 'begins with a node that is down, because its part of an earlier rollout was killed',
    ...TWO_NODE,
    run: (cluster) =>
      cluster.whileWriting(async () => {
        const atStart = 'fuser --kill /run/coterie.rollout; exit 1';
        await cluster
          .rollout(packStock(cluster.folder, '2.0.0', { atStart }))
          .ends(1, /node1: the connection is lost/);
        const tarball = packStock(cluster.folder, '2.0.1', { failsOn: 'node1' });
        await cluster.rollout(tarball).ends(1, /^node1 changes/, allRun(cluster, '1.0.0'));
      }),
  },
  {
    title: 'sets the files of a new engine aside if it fails on its first node',
    async run(cluster) {
      const crashesAt = join(cluster.folder, 'crash');
      // The node's part is paused, so that the engine does not pass before it has acknowledged a write.
      const atStart = 'fuser -k -STOP /run/coterie.rollout';
      const rollout = cluster.rollout(
        packStock(cluster.folder, '1.0.0', { name: 'tally', crashesAt, atStart }),
      );
      await rollout.says(/node1 restarts/);
      await cluster.shows(1, /^\{(?![^]*"error")/, 'call', 'tally', 'put', '1', '--json');
      const pid = cluster.pid(1);
      writeFileSync(crashesAt, '');
      await until(() => !isAlive(pid), 'the crash', PATIENCE);
      await cluster.machine(1).must('fuser', '-k', '-CONT', '/run/coterie.rollout');
      await rollout.ends(1, /node1 sets the files of the new engine aside/, allRun(cluster, '1.0.0'));
      assert.match(
        await cluster.machine(1).must('find', '/var/lib/elsewhere'),
        /before-[^/]*\/tally_1\.store/,
      );
    },
  },
  {
    title: 'removes an engine only after it has been retired',
    ...TWO_NODE,
    async run(cluster) {
      await cluster.shows(1, /^\{(?![^]*"error")/, 'call', 'stock', 'put', '1', '--json');
      const remove = () => cluster.rollout('--remove', 'stock');
      await remove().ends(1, /node1 has failed: the engine stock is missing/, allRun(cluster, '1.0.0'));
      for (const id of cluster.ids)
        cluster
          .machine(id)
          .edit('/etc/coterie/corosync.conf', (text) =>
            text.replace('two_node', 'retired_engines: stock\n$&'),
          );
      await cluster.shows(1, /^\{(?![^]*"error")/, 'reload', '--json');
      await remove().ends(0, /node1 +1 +- +ready\nnode2 +2 +- +ready/);
    },
  },
  {
    title: 'restarts all nodes, while a singleton never runs twice',
    ...TWO_NODE,
    sections: `sam {\nprocess {\nname: only\nsingleton: yes\ncommand: exec sh ${singleton}/run\n}\n}`,
    async run(cluster) {
      const runs = (): string => readFileSync(join(singleton, 'runs'), 'utf8');
      await cluster.shows(1, /on node \d/, 'sam', 'list');
      const pids = cluster.ids.map((id) => cluster.pid(id));
      await cluster.whileWriting(() => cluster.rollout().ends(0, allRun(cluster, '1.0.0')));
      assert.ok(cluster.ids.every((id) => !pids.includes(cluster.pid(id))));
      await until(() => /node\d\nnode\d/.test(runs()), runs, PATIENCE);
      assert.doesNotMatch(runs(), /overlap/);
    },
  },
  {
    title: 'stops one of two nodes only while the quorum device votes for the other',
    nodes: 2,
    quorum: [
      'device {',
      'model: net',
      'votes: 1',
      'net {',
      `host: node${OPERATOR}`,
      'algorithm: ffsplit',
      'tls: off',
      '}',
      '}',
    ],
    async run(cluster) {
      const tarball = packStock(cluster.folder, '2.0.0');
      await cluster
        .rollout(tarball)
        .ends(1, /node1 keeps running, because the other ready nodes have 1 of the 2 votes/);
      cluster.serve(OPERATOR, 'corosync-qnetd', 'corosync-qnetd', '-f', '-s', 'off');
      for (const id of cluster.ids)
        cluster.serve(id, 'corosync-qdevice', 'sh', '-c', 'while :; do corosync-qdevice -f; sleep 1; done');
      for (const id of cluster.ids) await cluster.shows(id, /3 of 3 votes/, 'status');
      await cluster.whileWriting(() => cluster.rollout(tarball).ends(0, allRun(cluster, '2.0.0')));
    },
  },
];

const needs = [
  root,
  file(SSHD),
  ...['ip', 'ssh', 'fuser', 'corosync-qdevice', 'corosync-qnetd'].map(program),
];

describeWith(needs, '"coterie rollout" through sshd', function () {
  this.timeout(1_200_000);

  for (const { title, run, ...layout } of rotate('rollout command', CASES))
    it(title, async () => {
      await using cluster = new SshCluster(layout);
      await cluster.boot();
      await run(cluster);
    });
});
