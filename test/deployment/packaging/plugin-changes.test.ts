import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describeWith, freeUdpPort, oneOf, root, ROOT, rotate, until } from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { MemberProgram } from '@coterie/test-support/members/member-program';
import { COTERIE, pluginCode, PluginRegistry, pluginsOf, writeSystem } from './plugin-registry.js';

const COTERIED = join(ROOT, 'packages/core/bin/coteried.js');
const OLD = ['dependent@1', 'peer@1', 'tax@1'];
const ENTRIES = ['.npmrc', 'node_modules', 'package-lock.json', 'package.json'];

describe("A change of a system package's plugins with npm 9.2", function () {
  this.timeout(600_000);
  let registry: PluginRegistry;
  let host: string;
  let plugins: string;

  const type = (...commands: string[]): Promise<string> => registry.type('npm 9.2', host, ...commands);
  const change = (words: string): Promise<string> => type(`${COTERIE} plugins ${words}`);
  const checksums = (): Promise<string> => type(`find ${plugins} -type f -exec cksum {} + | sort`);

  async function install(folder: string): Promise<void> {
    host = mkdtempSync(join(registry.folder, 'host-'));
    plugins = folder;
    writeSystem(host, plugins);
    writeFileSync(join(host, 'corosync.conf'), minimalConf(await freeUdpPort()));
    await change('add @acme/tax@1');
  }

  async function assertStartsWith(expected: readonly string[]): Promise<void> {
    assert.equal(
      await type(`node ${COTERIED} -t -c corosync.conf --project . 2>&1`),
      `${host}/corosync.conf: no errors\n`,
    );
    assert.deepEqual(pluginsOf(host), expected.toSorted());
  }

  before(async () => {
    registry = await new PluginRegistry().start();
    registry.publish('extra', '1.0.0');
    registry.publish('script', '1.0.0', { scripts: { postinstall: 'exit 1' } });
    registry.publish('exiting', '1.0.0', {}, 'process.exit(0);');
    registry.publish(
      'injecting',
      '1.0.0',
      {},
      pluginCode('injecting', "inject: { extra: token('@acme/extra/Service') }, useFactory: () => 1"),
    );
    await install(join(registry.folder, 'plugins'));
  });
  afterEach(() => assert.deepEqual(registry.ownRequests, []));
  after(() => registry.stop());

  oneOf('refused changes', (variant) => {
    for (const [what, words, error] of [
      [
        'an upgrade whose import only the old set has',
        'add @acme/extra @acme/tax@2',
        /library[^]*COTERIE_E_PLUGIN_IMPORT/,
      ],
      ['a package that is no plugin', 'add @acme/library', /COTERIE_E_NOT_A_PLUGIN/],
      ['a failing install script', 'add @acme/script', /COTERIE_E_INSTALL/],
      ['an import that exits with 0', 'add @acme/exiting', /ended early/],
      ['a token without a provider', 'add @acme/injecting', /extra\/Service[^]*COTERIE_E_CHANGE_REFUSED/],
      [
        'the removal of an unlisted package',
        'remove @acme/tax @acme/typo',
        /COTERIE_E_NOT_A_PLUGIN: @acme\/typo/,
      ],
    ] as const)
      variant(`changes no file for ${what}`, async () => {
        const before = await checksums();
        await assert.rejects(change(words), error);
        assert.equal(await checksums(), before);
      });
  });

  oneOf('accepted changes', (variant) => {
    variant('sets and deletes a replacement together with its package', async () => {
      await change('add @acme/extra --replace @acme/peer');
      await assertStartsWith(['dependent@1', 'extra@1', 'tax@1']);
      await change('remove @acme/extra');
      await assertStartsWith(OLD);
    });

    variant('says if a removed plugin stays, because another one depends on it', async () => {
      assert.match(await change('add @acme/peer'), /Restart the node/);
      assert.match(await change('remove @acme/peer'), /warning: @acme\/peer still runs/);
    });

    variant('waits for another one, and leaves a running daemon alone', async () => {
      const [begun, log] = [join(host, 'begun'), join(host, 'second.log')];
      registry.publish('slow', '1.0.0', {
        scripts: {
          postinstall: `touch ${begun}; timeout 120 sh -c 'until grep -qs Waiting ${log}; do sleep 0.1; done'`,
        },
      });
      const args = [
        '-f',
        '-c',
        'corosync.conf',
        '--project',
        '.',
        '--run-dir',
        'run',
        '--state-dir',
        'state',
      ];
      const daemon = new MemberProgram(spawn(process.execPath, [COTERIED, ...args], { cwd: host }));
      try {
        await daemon.says(/ring \S+: members 1/);
        const second = until(
          () => existsSync(begun),
          () => 'the install script runs',
          120_000,
        ).then(() => change(`add @acme/extra 2>${log}`));
        await Promise.all([change('add @acme/slow'), second]);
        await assertStartsWith([...OLD, 'extra@1', 'slow@1']);
      } finally {
        daemon.child.kill();
      }
      assert.equal(await daemon.ended(), 0, daemon.said);
    });

    variant('removes broken plugins one by one', async () => {
      await change('add @acme/extra @acme/injecting');
      for (const name of ['extra', 'injecting'])
        writeFileSync(join(plugins, 'node_modules/@acme', name, 'index.js'), '{');
      await assert.rejects(change('remove @acme/extra'), /the change is made/);
      await change('remove @acme/injecting');
    });

    variant(
      'keeps an override under npm 12 only while a plugin wants another version of the SDK',
      async () => {
        registry.publish('exact', '1.0.0', {
          dependencies: { '@coterie/sdk': '0.1.0' },
          peerDependencies: {},
        });
        const overridden = (): string[] =>
          Object.keys(
            (JSON.parse(readFileSync(join(plugins, 'package.json'), 'utf8')) as { overrides?: object })
              .overrides ?? {},
          );
        await registry.type(
          'npm 12',
          host,
          `${COTERIE} plugins add @acme/exact`,
          `cd ${plugins}`,
          'npm ci --dry-run',
        );
        assert.deepEqual(overridden(), ['@coterie/sdk']);
        await registry.type('npm 12', host, `${COTERIE} plugins remove @acme/exact`);
        assert.deepEqual(overridden(), []);
      },
    );
  });

  it('copies a tarball into vendor/ unless it is refused, and overwrites no other tarball', async () => {
    await install(join(registry.folder, 'vendoring'));
    const vendored = (): string[] => readdirSync(join(plugins, 'vendor')).sort();
    const before = await checksums();
    await assert.rejects(change(`add ${registry.publish('local', '0.1.0', {}, '{')}`), /CHANGE_REFUSED/);
    assert.equal(await checksums(), before);

    const first = registry.publish('local', '1.0.0');
    const content = readFileSync(first);
    await change(`add ${first}`);
    await change(`add ${plugins}/vendor/local-1.0.0.tgz`);
    assert.deepEqual(vendored(), ['local-1.0.0.tgz']);

    // An author often packs again without changing the version.
    const second = registry.publish('local', '1.0.0', {}, `${pluginCode('local')} // repacked`);
    await change(`add ${second}`);
    assert.match(vendored().join(' '), /^local-1\.0\.0-\w{8}\.tgz local-1\.0\.0\.tgz$/);
    assert.deepEqual(readFileSync(join(plugins, 'vendor/local-1.0.0.tgz')), content);
    await type(
      `rm ${second}`,
      `cd ${plugins}`,
      'npm ci --no-audit',
      'grep repacked node_modules/@acme/local/index.js',
    );
  });

  describe('if the node runs with another file than that of its project', () => {
    const REFUSED = /cannot serve this cluster[^]*COTERIE_E_CHANGE_REFUSED/;
    let real: string;

    before(() => {
      const provider = `inject: { database: token('Database') }, useFactory({ database }) {
        if (database.get('totem.cluster_name')?.value === 'real') throw new Error('cannot serve this cluster');
      }`;
      registry.publish('choosy', '1.0.0', {}, pluginCode('choosy', provider));
    });

    beforeEach(async () => {
      await install(join(mkdtempSync(join(registry.folder, 'formed-')), 'plugins'));
      real = join(host, 'etc/coterie/corosync.conf');
      mkdirSync(dirname(real), { recursive: true });
      writeFileSync(real, minimalConf(await freeUdpPort()).replace('{', '{\n  cluster_name: real'));
    });

    it("checks the file of the project's running daemon, but not that of another project's", async () => {
      const run = join(host, 'run');
      const project = mkdtempSync(join(registry.folder, 'running-'));
      writeSystem(project, join(project, 'plugins'));
      writeFileSync(
        join(project, 'package.json'),
        readFileSync(join(project, 'package.json'), 'utf8').replace(
          '"@coterie/core"',
          '"@coterie/engine-confdb":"*",$&',
        ),
      );
      copyFileSync(join(host, 'corosync.conf'), join(project, 'corosync.conf'));
      const args = ['-f', '-c', real, '--project', project, '--run-dir', run, '--state-dir', 'state'];
      const daemon = new MemberProgram(spawn(process.execPath, [COTERIED, ...args], { cwd: host }));
      const add = `COTERIE_RUN_DIR=${run} ${COTERIE} plugins add @acme/choosy`;
      try {
        await daemon.says(/ring \S+: members 1/);
        await assert.rejects(type(`cd ${project}`, add), REFUSED);
        await type(add);
      } finally {
        daemon.child.kill();
      }
      assert.equal(await daemon.ended(), 0, daemon.said);
    });

    describeWith([root], 'and is stopped', () => {
      const addWithEtc = (): Promise<string> =>
        type(
          `unshare --mount sh -ec 'mount -t overlay -o lowerdir=${host}/etc:/etc overlay /etc; COTERIE_RUN_DIR=${host}/run ${COTERIE} plugins add @acme/choosy'`,
        );

      it('checks the file that "cluster create" has written, unless the system package uses it', async () => {
        await assert.rejects(addWithEtc(), REFUSED);
        mkdirSync(join(host, 'etc/systemd/system'), { recursive: true });
        copyFileSync(
          join(ROOT, 'packaging/coterie.service'),
          join(host, 'etc/systemd/system/coterie.service'),
        );
        await addWithEtc();
      });
    });
  });

  it('leaves the old or the new set after SIGKILL in each phase, and the next one cleans up', async () => {
    await install(join(registry.folder, 'killed'));
    const killed = (step: string, words: string): Promise<string> =>
      type(registry.killedAt(step, `${COTERIE} plugins ${words}`));
    // This script kills the command and its npm.
    registry.publish('killer', '1.0.0', { scripts: { postinstall: 'kill -9 $COMMAND_PID $PPID' } });
    await killed('^$', 'add @acme/tax@3 @acme/killer');
    await assertStartsWith(OLD);
    for (const step of rotate('phases', ['copyFile.*tax', 'spawn.*import-probe', 'symlink.*current/2 '])) {
      await killed(step, 'add @acme/tax@3 @acme/extra');
      await assertStartsWith(OLD);
    }
    await killed('rename.*/current$', 'add @acme/tax@3 @acme/extra');
    await assertStartsWith(['dependent@1', 'extra@1', 'peer@1', 'tax@3']);
    await change('remove @acme/extra');
    await assertStartsWith(['dependent@1', 'peer@1', 'tax@3']);
    assert.deepEqual(readdirSync(plugins).sort(), ENTRIES);
  });

  describeWith([root], 'on a special file system', () => {
    oneOf('file systems', (variant) => {
      variant('is atomic too with node_modules on a volume', async () => {
        await install(join(registry.folder, 'mounted'));
        const modules = join(plugins, 'node_modules');
        execFileSync('mount', ['--bind', modules, modules]);
        try {
          const upgrade = `${COTERIE} plugins add @acme/tax@3 @acme/extra`;
          await type(registry.killedAt('symlink.*current/2 ', upgrade));
          await assertStartsWith(OLD);
          await type(registry.killedAt('rename.*/current$', upgrade));
          await assertStartsWith(['dependent@1', 'extra@1', 'peer@1', 'tax@3']);
          await change('remove @acme/extra @acme/tax');
          await change('add @acme/tax@1');
          await assertStartsWith(OLD);
          assert.doesNotMatch(readdirSync(modules).join(), /\.coterie-/);
        } finally {
          execFileSync('umount', ['--lazy', modules]);
        }
      });

      variant(
        'replaces node_modules in a lower layer of an image, which overlayfs cannot rename',
        async () => {
          await install(join(registry.folder, 'lower'));
          const [upper, work] = ['upper-', 'work-'].map((name) => mkdtempSync(join(registry.folder, name)));
          const layers = `lowerdir=${plugins},upperdir=${upper},workdir=${work},redirect_dir=off`;
          execFileSync('mount', ['-t', 'overlay', '-o', layers, 'overlay', plugins]);
          try {
            await change('add @acme/tax@3');
            await assertStartsWith(['dependent@1', 'peer@1', 'tax@3']);
            assert.deepEqual(readdirSync(plugins).sort(), ENTRIES);
          } finally {
            execFileSync('umount', ['--lazy', plugins]);
          }
        },
      );

      variant(
        'keeps the old set on a full disk, whether the copy or the new package does not fit',
        async () => {
          const disk = join(registry.folder, 'disk');
          mkdirSync(disk);
          execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', disk]);
          try {
            // Cut short, this module would still load.
            registry.publish(
              'large',
              '1.0.0',
              {},
              `${pluginCode('large')}\n// ${randomBytes(1 << 19).toString('hex')}`,
            );
            await install(join(disk, 'plugins'));
            const before = await checksums();
            for (const free of ['0', '24K', '512K']) {
              await type(`cat /dev/zero >${disk}/filler || truncate -s -${free} ${disk}/filler`);
              await assert.rejects(change('add @acme/tax@3 @acme/large'), /ENOSPC[^]*Nothing has changed/);
              assert.equal(await checksums(), before);
            }
            await assertStartsWith(OLD);
          } finally {
            execFileSync('umount', ['--lazy', disk]);
          }
        },
      );
    });
  });
});
