import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describeWith, program, root, ROOT, until } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { newKey, writeKey } from '@coterie/test-support/cluster/keys';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';
import { PATIENCE } from '@coterie/test-support/members/member-program';

const DAEMON = join(ROOT, 'packages/core/bin/coteried.js');
const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
const NONE = ['crypto_cipher: none', 'crypto_hash: none'];

// The package corosync provides the folder /etc/corosync.
describeWith(
  [root, ...['unshare', 'corosync'].map(program)],
  'the encryption settings of a daemon',
  function () {
    this.timeout(3 * PATIENCE);
    let cluster: Cluster;
    let folder: string;
    let original: string;

    function run(file: string, ...args: string[]): Promise<string> {
      const env = { ...process.env, COTERIE_RUN_DIR: cluster.node(1).runDir };
      return new Promise((resolve) =>
        execFile(file, args, { env, cwd: ROOT }, (error, out, err) =>
          resolve(`${out}${err}exit code ${error?.code ?? 0}`),
        ),
      );
    }

    function write(name: string, lines: readonly string[]): string {
      const text = original.replaceAll(/^\s*(crypto_|keyfile).*\n/gm, '');
      writeFileSync(join(folder, name), text.replace('totem {', ['$&', ...lines].join('\n')));
      return join(folder, name);
    }

    /** Reloads the daemon with these lines, and returns what it logs until the change is complete. */
    async function reloadWith(...lines: string[]): Promise<string> {
      const before = cluster.node(1).log().length;
      const log = (): string => cluster.node(1).log().slice(before);
      write('corosync.conf', [...lines, `keyfile: ${join(folder, 'authkey')}`]);
      assert.match(await run(process.execPath, CLI, 'reload'), /exit code 0$/);
      await until(() => log().includes('key rotation is complete'), log, PATIENCE);
      return log();
    }

    before(async () => {
      cluster = await startRing({ nodes: 1, transport: 'knet', encrypted: true });
      folder = dirname(cluster.node(1).runDir);
      original = readFileSync(join(folder, 'corosync.conf'), 'utf8');
    });

    after(() => cluster && endRing(cluster, false));

    it('are ambiguous without a cipher only if /etc/corosync has a key', async () => {
      const etc = join(folder, 'own-etc');
      mkdirSync(etc);
      const mount = ['-m', 'sh', '-c', 'mount --bind "$0" /etc/corosync && exec "$@"', etc];
      const check = (...lines: string[]): Promise<string> =>
        run('unshare', ...mount, process.execPath, DAEMON, '-t', '-c', write('other.conf', lines));
      assert.match(await check(), /COTERIE_W_CONFIG_PLAINTEXT[^]*exit code 0$/);
      writeKey(etc, newKey());
      assert.match(
        await check(),
        /\/etc\/corosync\/authkey exists.*COTERIE_E_CONFIG_PLAINTEXT[^]*exit code 3$/,
      );
      for (const choice of [NONE, ['crypto_cipher: aes256', 'crypto_hash: sha256']])
        assert.match(await check(...choice), /no errors\nexit code 0$/);
    });

    it('stay in force if the lines of a reloaded file cancel each other', async () => {
      write('corosync.conf', ['secauth: on', ...NONE]);
      assert.match(await run(process.execPath, CLI, 'reload'), /asks for encryption[^]*exit code [1-9]$/);
      assert.match(await run(process.execPath, CLI, 'status'), /aes256/);
    });

    it('are logged as they are after a reload', async () => {
      for (const lines of [['secauth: on', 'crypto_cipher: none'], NONE]) {
        const log = await reloadWith(...lines);
        assert.match(log, /sends its packets unencrypted/);
        assert.doesNotMatch(log, /now encrypts/);
      }
      assert.match(await reloadWith('secauth: on'), /now encrypts with the new key/);
    });
  },
);
