import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SOCKET_NAME } from '@coterie/sdk/client';
import { isAlive, temporaryFolder, until } from '@coterie/test-support';
import { Service } from '../dist/cli/cluster/service.js';

/** Detaches as coteried does, and records how it was started. */
const DAEMON = `
  const { spawn } = require('node:child_process'), fs = require('node:fs'), args = process.argv.slice(2);
  if (args[0] !== '--detached' && args[0] !== '-f')
    spawn(process.execPath, [__filename, '--detached', ...args], { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
      .on('message', () => process.exit());
  else {
    fs.rmSync('${SOCKET_NAME}', { force: true });
    require('node:net').createServer().listen('${SOCKET_NAME}', () => {
      fs.writeFileSync('start', JSON.stringify([args, process.env.SECRET]));
      fs.writeFileSync('coteried.pid', String(process.pid));
      process.send('ready');
    });
    setTimeout(process.exit, 300000);
  }`;

describe('The daemon that a rollout restarts', () => {
  const FLAGS = ['-c', 'my.conf', '--state-dir=state'];
  let folder: string;
  let pids: Set<number>;
  const at = (name: string): string => join(folder, name);
  const pid = (): number => Number(readFileSync(at('coteried.pid'), 'utf8'));
  const find = (): Promise<Service> =>
    Service.existing(
      { conf: at('corosync.conf'), key: '', unit: undefined, stateDir: at('usual') },
      folder,
      folder,
    );

  async function start(...flags: readonly string[]): Promise<void> {
    const child = spawn(process.execPath, [at('coteried.cjs'), ...flags], {
      cwd: folder,
      env: { SECRET: 'a=b' },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    await Promise.race([once(child, 'message'), once(child, 'exit')]);
    pids.add(pid());
  }

  async function cycle(service: Service): Promise<void> {
    const before = pid();
    await service.cycle(() => rmSync(at('start')), 300_000);
    pids.add(pid());
    assert.notEqual(pid(), before);
    assert.deepEqual(JSON.parse(readFileSync(at('start'), 'utf8')), [['--detached', ...FLAGS], 'a=b']);
  }

  beforeEach(() => {
    [folder, pids] = [temporaryFolder('coterie-service-'), new Set()];
    writeFileSync(at('coteried.cjs'), DAEMON);
  });
  afterEach(() => {
    for (const each of pids) if (isAlive(each)) process.kill(each, 'SIGKILL');
    rmSync(folder, { recursive: true });
  });

  it('keeps its flags, its folder and its environment, also after the command was killed', async () => {
    await start(...FLAGS);
    await cycle(await find());
    process.kill(pid(), 'SIGKILL');
    await until(() => !isAlive(pid()), 'the end of the daemon', 300_000);
    const service = await find();
    assert.deepEqual([service.conf, service.stateDir], [at('my.conf'), at('state')]);
    await cycle(service);
    service.release();
    assert.ok(!existsSync(at('launch.json')));
  });

  it('is refused if it runs in the foreground, or if its process is not visible', async () => {
    await start('-f');
    await assert.rejects(find(), /another supervisor/);
    writeFileSync(at('coteried.pid'), `${process.pid}`);
    await assert.rejects(find(), /a container/);
  });

  it('may be down only if it has run with the usual configuration and state folder', async () => {
    mkdirSync(at('usual'));
    writeFileSync(at('corosync.conf'), '');
    await assert.rejects(find(), /no daemon runs/);
    writeFileSync(at('usual/ringid_1'), '');
    assert.equal((await find()).kind, 'detached');
    rmSync(at('corosync.conf'));
    await assert.rejects(find(), /no daemon runs/);
  });
});
