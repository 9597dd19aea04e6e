import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, root, until } from '@coterie/test-support';
import { Cluster, type Kind } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';

const PATIENCE = 60_000;
const tools = ['corosync', 'corosync-cfgtool', 'corosync-quorumtool'];
const needs = [root, ...[...tools, 'gcc', 'ip', 'nsenter', 'setpriv'].map(program)];
/** With `consensus`, the next ring comes after 11 s. That is later than the nodes have to check their files otherwise. */
const TOKEN_MS = 5000;

for (const kind of ['corosync', 'coteried'] satisfies Kind[])
  describeWith(needs, `with ${kind}, a tool that never retries`, function () {
    this.timeout(180_000);
    let cluster: Cluster;

    beforeEach(async () => {
      const nodes = [kind, kind, kind, kind];
      const hosts = await Hosts.create([1, 2, 3, 4]);
      cluster = Cluster.create({ transport: 'udpu', token: TOKEN_MS, nodes, library: 'libcpg' }, hosts);
      await cluster.start(1, 2, 3, 4);
      await cluster.agree([1, 2, 3, 4], PATIENCE);
    });
    afterEach(() => cluster.dispose(false));

    async function succeeds(id: number, command: string): Promise<void> {
      const { code, output } = await cluster.node(id).run(...command.split(' '));
      assert.equal(code, 0, `${command}: ${output}`);
    }

    async function shows(id: number, expected: RegExp): Promise<void> {
      let output = '';
      const matches = async (): Promise<boolean> =>
        expected.test((output = (await cluster.node(id).run('corosync-quorumtool', '-s')).output));
      await until(matches, () => output, PATIENCE, 200);
    }

    it('removes a node that has just been powered off, also with two reloads at once', async () => {
      await cluster.node(4).die();
      for (const id of [1, 2, 3]) {
        const file = join(cluster.folder, `${id}`, 'corosync.conf');
        writeFileSync(file, readFileSync(file, 'utf8').replace(/node \{[^}]*nodeid: 4[^}]*\}/, ''));
      }
      await Promise.all([1, 1].map((id) => succeeds(id, 'corosync-cfgtool -R')));
      for (const id of [1, 2, 3]) await shows(id, /^Expected votes: +3$.*^Quorum: +2 /ms);
    });

    it('changes votes, and kills and stops nodes, between a failure and the next ring', async () => {
      await cluster.node(4).die();
      await succeeds(1, 'corosync-quorumtool -v 5 -n 1');
      await Promise.all([succeeds(1, 'corosync-cfgtool -k 3'), succeeds(2, 'corosync-cfgtool -H')]);
      await until(() => !cluster.node(2).running && !cluster.node(3).running, 'the end of both', PATIENCE);
      await shows(1, /^Nodes: +1$.*^Total votes: +5$/ms);
    });
  });
