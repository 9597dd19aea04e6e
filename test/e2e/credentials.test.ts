import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { value } from '@coterie/sdk';
import { describeWith, program, root, ROOT } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { withRing } from '@coterie/test-support/cluster/with-ring';

/** The user `nobody`, and another number for users and groups. */
const USER = 65_534;
const OTHER = 65_533;

const coterie = join(ROOT, 'packages/cli/bin/coterie.js');

/** Runs Node.js as this user, and returns what it prints. */
function runAs(uid: number, gid: number, ...args: string[]): Promise<string> {
  const user = ['--reuid', `${uid}`, '--regid', `${gid}`, '--clear-groups'];
  return new Promise((resolve) => {
    // As in a container: the user has no entry in /etc/passwd, and the environment names neither its home nor its shell.
    const { HOME: _home, SHELL: _shell, ...env } = process.env;
    execFile('setpriv', [...user, process.execPath, ...args], { env }, (_, stdout, stderr) =>
      resolve((stdout + stderr).trim()),
    );
  });
}

/** Asks the daemon for its node id as user `nobody`, and returns the answer or the error. */
function ask(runDir: string): Promise<string> {
  const client = fileURLToPath(import.meta.resolve('@coterie/engine-cfg/client'));
  const code = `
    const { CfgClient } = await import(${JSON.stringify(client)});
    try {
      const cfg = await CfgClient.connect({ runDir: ${JSON.stringify(runDir)} });
      console.log(await cfg.localNode());
    } catch (error) { console.log(error.message); }
    process.exit();`;
  return runAs(USER, USER, '--input-type=module', '-e', code);
}

/** Runs the dashboard as this user, and returns what it knows of the ring and how it answers about the database. */
async function lookAt(runDir: string, uid: number): Promise<{ ring: string; database: number }> {
  const args = [coterie, 'dashboard', '--port', '0', '--run-dir', runDir];
  const env = { ...process.env, HOME: '/' };
  const child = spawn(process.execPath, args, { uid, gid: uid, env, stdio: ['ignore', 'pipe', 'inherit'] });
  try {
    const [line] = (await once(child.stdout, 'data')) as [Buffer];
    const [url] = /http\S+/.exec(`${line}`)!;
    const { status } = await fetch(`${url}database`);
    const updates = await fetch(`${url}updates`);
    let ring = '';
    for await (const text of updates.body!.pipeThrough(new TextDecoderStream())) {
      ring += text;
      if (ring.includes('"findings"')) break;
    }
    return { ring, database: status };
  } finally {
    child.kill();
  }
}

/** Lets every user reach the socket of node 1. */
function opened(cluster: Cluster): string {
  const { runDir } = cluster.node(1);
  for (let folder = runDir; folder.startsWith(cluster.folder); folder = dirname(folder))
    chmodSync(folder, 0o755);
  return runDir;
}

describeWith([root, program('setpriv')], 'a program of another user', function () {
  this.timeout(180_000);

  it('can use the stream socket as soon as the configuration allows its user', async () => {
    await withRing({ nodes: 1 }, async (cluster) => {
      const runDir = opened(cluster);
      assert.match(await ask(runDir), /ACCESS/);
      await using database = await ConfdbClient.connect({ runDir });
      await database.set(`uidgid.uid.${USER}`, value.u8(1));
      assert.equal(await ask(runDir), '1');
      await database.set(`uidgid.uid.${USER}`, value.u8(0));
      assert.match(await ask(runDir), /ACCESS/);
    });
  });

  it('that has read-only access can look at everything and change nothing, also with the command line', async () => {
    const sections = `readers {\n  uid: ${USER}\n  gid: ${OTHER}\n}`;
    await withRing({ nodes: 1, sections }, async (cluster) => {
      const runDir = opened(cluster);
      const say = (uid: number, gid: number, ...command: string[]) =>
        runAs(uid, gid, coterie, ...command, '--run-dir', runDir);
      assert.match(await say(USER, USER, 'status'), /Quorum yes: 1 of 1 votes/);
      assert.equal(await say(USER, USER, 'db', 'get', 'totem.transport'), 'udpu');
      assert.match(await say(USER, USER, 'groups'), /1:\d+/);
      // This follows the database and the quorum.
      assert.match(await say(USER, USER, 'top', '--once'), /1 of 1 nodes, quorate[^]*Token every/);
      const { ring, database } = await lookAt(runDir, USER);
      assert.match(ring, /"quorate":true.*"groups":\[\{/);
      assert.equal(database, 200);
      const refusals = [
        ['db', 'set', 'my.key', '1'],
        ['cpg', 'send', 'chat', 'hello'],
        ['cpg', 'listen', 'chat'],
        ['quorum', 'expected', '3'],
        ['shutdown', '--force'],
        ['reload'],
      ];
      for (const command of refusals)
        assert.match(await say(USER, USER, ...command), /has read-only access.*readers/s, command.join(' '));
      // The group of a program counts, too.
      assert.equal(await say(OTHER, OTHER, 'db', 'get', 'totem.transport'), 'udpu');
      assert.match(await say(OTHER, OTHER, 'shutdown', '--force'), /has read-only access/);
      assert.match(await say(OTHER, USER, 'status'), /CS_ERR_ACCESS/);
      assert.equal(cluster.node(1).running, true);
    });
  });
});
