import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort, ROOT, rotate, temporaryFolder, until } from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { MemberProgram } from '@coterie/test-support/members/member-program';
import { LocalRegistry } from '@coterie/test-support/projects/registry';
import { changeJson, Publisher } from './published-plugins.js';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';

const COTERIE = `node ${join(ROOT, 'packages/cli/bin/coterie.js')}`;
const REPLACE = { '@coterie/engine-quorum': '@acme/quorum' };

/** A program with a member, which calls the engine directly and over HTTP. */
const APP = `import { once } from 'node:events';
import { createServer } from 'node:http';
import { plugin as guests } from '@acme/guests';
import { join } from 'coterie';
const member = await join({ ...JSON.parse(process.argv[2]), log: (_, line) => line.startsWith('audit') && console.log(line) });
console.log(await member.use(guests).welcome('Ann'));
const server = createServer(member.http({ engines: [guests], authenticate: () => ({ id: 'ada' }) })).listen(0, '127.0.0.1');
await once(server, 'listening');
const url = 'http://127.0.0.1:' + server.address().port + '/guests/arrive';
console.log('HTTP', (await fetch(url, { method: 'POST', headers: { authorization: 'Bearer ada', 'content-type': 'application/json' }, body: '["Ada"]' })).status);
server.close().closeAllConnections();
await member.close();`;

for (const host of rotate('published plugins', ['daemon', 'member'] as const))
  describe(`Plugins that a third party has published, on a ${host},`, function () {
    this.timeout(600_000);
    let folder: string;
    let registry: LocalRegistry;
    let publisher: Publisher;
    let project: string;

    before(async () => {
      folder = temporaryFolder('coterie-published-');
      project = join(folder, host);
      registry = await new LocalRegistry(folder).start();
      publisher = new Publisher(registry);
      await publisher.publish();
    });

    afterEach(() => {
      const ours = [...registry.requested].filter((name) => name.includes('coterie'));
      assert.deepEqual(ours, [], 'a registry was asked for names of Coterie');
    });

    after(() => {
      registry.stop();
      publisher.remove();
      rmSync(folder, { recursive: true });
    });

    const inDaemon = (commands: string): Promise<string> =>
      registry.type(
        project,
        `export PATH=$PWD/node_modules/.bin:$PATH COTERIE_RUN_DIR=$PWD/run\n${commands}`,
      );

    async function withDaemon(work: (daemon: MemberProgram) => Promise<unknown>): Promise<void> {
      const args = ['-f', '-c', 'corosync.conf', '--run-dir', 'run', '--state-dir', 'state'];
      const daemon = new MemberProgram(spawn('node_modules/.bin/coteried', args, { cwd: project }));
      try {
        await daemon.says(/ring \S+: members 1/);
        await work(daemon);
      } finally {
        daemon.child.kill();
      }
      assert.equal(await daemon.ended(), 0, daemon.said);
    }

    async function runApp(options: object): Promise<string> {
      const all = {
        cluster: 'one',
        members: [`127.0.0.1:${await freeUdpPort()}`],
        key: false,
        folder: false,
        runDir: false,
        ...options,
      };
      return registry.type(project, `node app.js '${JSON.stringify(all)}'`);
    }

    async function installIntoDaemon(): Promise<void> {
      await registry.type(folder, `${COTERIE} generate daemon daemon --yes`);
      writeFileSync(
        join(project, 'corosync.conf'),
        `${minimalConf(await freeUdpPort())}quorum {\nprovider: corosync_votequorum\n}\n`,
      );
      await inDaemon('npm install @acme/guests @acme/audit @acme/quorum');
      await assert.rejects(inDaemon('coterie plugins --installed'), { stdout: /COTERIE_E_PLUGIN_RESERVED/ });
      await inDaemon(`npm pkg set 'coterie.replace.@coterie/engine-quorum=@acme/quorum'`);
      await withDaemon(async (daemon) => {
        assert.equal(await inDaemon('coterie call guests welcome Ann'), 'Hello, Ann\n');
        await daemon.says(/audit guests welcome \d+ ok/);
        await assert.rejects(
          inDaemon('coterie call guests evict'),
          /COTERIE_E_CALL_FORBIDDEN.*ask the manager/,
        );
        await assert.rejects(inDaemon('coterie lock desk -- true'), /ask the manager/);

        // The action runs in a child process, and the hook does not see the lock that its plugin takes.
        await inDaemon('coterie call guests arrive Ann');
        await until(
          async () => /^\d+\n$/.test(await inDaemon('coterie call guests fence Ann')),
          () => daemon.said,
        );

        const plugins = await inDaemon('coterie plugins');
        assert.match(plugins, /^quorum +engine +\S+ +@acme\/quorum /m);
        assert.match(plugins, /^@acme\/greeter\/GreeterService +greeter +guests$/m);
        assert.match(plugins, /^@coterie\/Locks +locks +guests sam$/m);
        assert.deepEqual(
          plugins.split('\n').filter((line) => line.length > 100),
          [],
        );
        assert.match(await inDaemon('coterie status'), /^Ring .* 1 of 1 nodes/m);
      });
    }

    async function installIntoProgram(): Promise<void> {
      mkdirSync(project);
      writeFileSync(join(project, 'package.json'), '{ "private": true, "type": "module" }');
      writeFileSync(join(project, 'app.js'), APP);
      await registry.type(
        project,
        `npm install --ignore-scripts ${releaseTarball()}
      npx coterie plugins add @acme/guests
      npm install @acme/audit @acme/quorum
      rm -r node_modules
      npm ci --ignore-scripts`,
      );
      const said = await runApp({ engines: ['@acme/guests', '@acme/audit'], replace: REPLACE });
      for (const line of [
        /^Hello, Ann$/m,
        /audit guests welcome \d+ ok$/m,
        /^HTTP 20\d$/m,
        /audit guests arrive ada ok$/m,
      ])
        assert.match(said, line);
    }

    it(
      'are installed, bring what they need, and replace quorum',
      host === 'daemon' ? installIntoDaemon : installIntoProgram,
    );

    it('are upgraded', async () => {
      await publisher.publishUpgrade();
      await registry.type(project, 'npm update --prefer-online @acme/greeter');
      if (host === 'member')
        return assert.match(await runApp({ engines: ['@acme/guests'] }), /^Hello, Ann!$/m);
      await withDaemon(async () =>
        assert.equal(await inDaemon('coterie call guests welcome Ann'), 'Hello, Ann!\n'),
      );
    });

    it('are removed', async () => {
      if (host === 'member') {
        await registry.type(project, 'npm uninstall @acme/audit');
        return assert.rejects(
          runApp({ engines: ['@acme/guests', '@acme/audit'] }),
          /@acme\/audit is not installed/,
        );
      }
      await inDaemon('npm uninstall @acme/guests @acme/audit @acme/quorum');
      await assert.rejects(inDaemon('coteried -t -c corosync.conf'), /@acme\/quorum.* is to replace/);
      changeJson(project, (json) => delete json['coterie']);
      await withDaemon(async () => assert.doesNotMatch(await inDaemon('coterie plugins'), /acme/));
    });
  });
