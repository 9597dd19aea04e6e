import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describeWith, root, temporaryFolder, until } from '@coterie/test-support';
import { SYSTEM_PATH } from '../../dist/daemon/search-path.js';
import { Coteried } from '../coteried.js';

/** Prints which node a command, a script and `exec` find, and which ls. */
const PROBE =
  'node -p process.env.WHOSE; env node -p process.env.WHOSE; command -v ls; exec node -p process.env.WHOSE';

describeWith([root], "a daemon whose Node.js is not the system's", function () {
  this.timeout(120_000);
  let folder: string;
  let daemon: Coteried;

  const ofSystem = (): string =>
    spawnSync('/bin/sh', ['-c', PROBE], { env: { PATH: SYSTEM_PATH }, encoding: 'utf8' }).stdout;
  const probe = (name: string): string =>
    `(${PROBE}) >${folder}/${name}.part; mv ${folder}/${name}.part ${folder}/${name}`;

  async function found(name: string): Promise<string> {
    await until(
      () => existsSync(join(folder, name)),
      () => `${name} in\n${daemon.output}`,
      60_000,
    );
    return readFileSync(join(folder, name), 'utf8');
  }

  async function run(name: string, ...settings: string[]): Promise<string> {
    daemon.configure(`sam {\nprocess.${name} {\nname: ${name}\n${settings.join('\n')}\n}\n}\n`);
    daemon.reload();
    return found(name);
  }

  before(async () => {
    folder = temporaryFolder('coterie-node-');
    chmodSync(folder, 0o777);
    const bin = join(folder, 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'node'), `#!/bin/sh\nWHOSE=daemon exec ${process.execPath} "$@"\n`, {
      mode: 0o755,
    });
    writeFileSync(join(bin, 'ls'), '', { mode: 0o755 });
    writeFileSync(join(folder, 'preload.cjs'), `process.execPath = '${bin}/node';`);
    daemon = await Coteried.start('', { ...process.env, NODE_OPTIONS: `--require ${folder}/preload.cjs` });
    chmodSync(dirname(daemon.runDir), 0o755);
  });

  after(async () => {
    await daemon[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });

  it("gives programs and health commands that node, and the system's other programs", async () => {
    const own = `daemon\ndaemon\n${/^\/.*/m.exec(ofSystem())![0]}\ndaemon\n`;
    assert.equal(await run('own', `command: ${probe('own')}`), own);
    assert.equal(await run('health', 'command: exec sleep 300', `health_command: ${probe('health')}`), own);
  });

  it('leaves a PATH alone that the section sets', async () =>
    assert.equal(
      await run('set', `command: ${probe('set')}`, `environment: PATH=${SYSTEM_PATH}`),
      ofSystem(),
    ));

  it("gives the system's node to a user who cannot reach the daemon's", async () => {
    chmodSync(join(folder, 'bin'), 0o700);
    assert.equal(await run('other', `command: ${probe('other')}`, 'user: nobody'), ofSystem());
  });
});
