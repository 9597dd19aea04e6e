import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { freeUdpPort, ROOT } from '@coterie/test-support';

/** Runs Node.js so that it reports another system, which grants small socket buffers. The kernel is still Linux. */
function runAs(platform: NodeJS.Platform, ...args: string[]) {
  const disguise = `import { Socket } from 'node:dgram';
    Socket.prototype.getRecvBufferSize = () => 65536;
    Object.defineProperty(process, 'platform', { value: '${platform}' });`;
  return spawnSync(
    process.execPath,
    ['--import', `data:text/javascript,${encodeURIComponent(disguise)}`, ...args],
    {
      cwd: ROOT,
      // node-gyp-build chooses the native parts by this.
      env: { ...process.env, npm_config_platform: platform },
      encoding: 'utf8',
      timeout: 25_000,
    },
  );
}

async function joinAs(platform: NodeJS.Platform) {
  const members = [`127.0.0.1:${await freeUdpPort()}`];
  const options = {
    cluster: 'a',
    members,
    key: randomBytes(32).toString('hex'),
    thread: 'program',
    runDir: false,
  };
  const code = `import { join } from 'coterie';
    const log = (level, text) => level === 'debug' || console.log(level, text);
    await join({ ...${JSON.stringify(options)}, log }).then((member) => member.close(), (error) => console.error(error.message));`;
  return runAs(platform, '--input-type=module', '-e', code);
}

const POINTER_TO_WSL = /^Coterie does not run on Windows[^.\n]* WSL [^.\n]*\.\n$/;

describe('On another system than Linux', () => {
  it('npm start on Windows ends with one sentence that points to WSL', () => {
    const { status, stdout, stderr } = runAs('win32', 'scripts/run/start.mjs');
    assert.equal(status, 1);
    assert.match(stdout + stderr, POINTER_TO_WSL);
  });

  it('so does join', async () => {
    const { stdout, stderr } = await joinAs('win32');
    assert.match(stdout + stderr, POINTER_TO_WSL);
  });

  it('join on macOS works without native parts, and gives no advice for Linux', async () => {
    const { status, stdout, stderr } = await joinAs('darwin');
    assert.deepEqual([status, stderr], [0, '']);
    assert.match(stdout, /^info .* has no native part for darwin/m);
    assert.match(stdout, /The receive buffer has/);
    assert.doesNotMatch(stdout, /build:native|sysctl|^warn .*native part/m);
  });
});
