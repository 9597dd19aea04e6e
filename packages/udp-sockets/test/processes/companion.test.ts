import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  companionsOf,
  describeWith,
  freeUdpPort,
  isAlive,
  killSilently,
  prebuilds,
  RecordedLog,
  ROOT,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { chooseSockets, type UdpSocket } from '../../dist/index.js';
import { LOOPBACK, optionsAt } from './socket-options.js';

const DOOMED = fileURLToPath(new URL('doomed.js', import.meta.url));

describeWith([prebuilds], 'The companion of a socket', function () {
  this.timeout(60_000);
  let peer: Socket;
  let port: number;
  let heard: string[];
  let child: ChildProcess | undefined;

  beforeEach(async () => {
    heard = [];
    peer = createSocket('udp4').on('message', (bytes, from) => heard.push(`${from.port} ${String(bytes)}`));
    await once(peer.bind(0, LOOPBACK), 'listening');
    port = await freeUdpPort();
  });

  afterEach(async () => {
    if (child?.kill('SIGKILL')) await once(child, 'exit');
    child = undefined;
    peer.close();
  });

  /** Returns the ids of the process and of its companion. */
  async function start(...mode: string[]): Promise<[number, number]> {
    const args = [DOOMED, `${port}`, `${peer.address().port}`, ...mode];
    child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'], detached: true });
    await once(child.stdout!, 'data');
    const pid = child.pid!;
    await until(() => companionsOf(pid).length === 1);
    return [pid, companionsOf(pid)[0]!];
  }

  const open = (goodbyeDelay = 0): Promise<UdpSocket> =>
    chooseSockets('native', new RecordedLog())({ ...optionsAt(port), goodbyeDelay });

  /** Binds the port as a next daemon would, and returns what the peer has got before a packet that is sent then. */
  async function heardBeforeNext(): Promise<string[]> {
    (await open(20_000)).close();
    peer.send('end', peer.address().port, LOOPBACK);
    await until(() => heard.some((text) => text.endsWith(' end')));
    return heard.slice(0, -1);
  }

  const goodbye = (): string[] => [`${port} good`, `${port} bye`];

  it('sends the last goodbye from the same port when the whole process group is killed', async () => {
    const [pid] = await start();
    process.kill(-pid, 'SIGKILL');
    assert.deepEqual(await heardBeforeNext(), goodbye());
  });

  it('outlives the signals that end a service, and holds the port until it has sent', async () => {
    const [pid, companion] = await start();
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGSTOP'] as const) process.kill(companion, signal);
    process.kill(pid, 'SIGKILL');
    await once(child!, 'exit');
    try {
      await assert.rejects(open(), { code: 'EADDRINUSE' });
    } finally {
      process.kill(companion, 'SIGCONT');
    }
    assert.deepEqual(await heardBeforeNext(), goodbye());
  });

  it('sends nothing while the process is paused', async () => {
    const [pid, companion] = await start();
    process.kill(pid, 'SIGSTOP');
    await delay(300);
    assert.deepEqual([heard, companionsOf(pid)], [[], [companion]]);
    killSilently(pid);
    assert.deepEqual(await heardBeforeNext(), []);
  });

  it('sends nothing after the goodbye was cancelled', async () => {
    const [pid] = await start('cancel');
    process.kill(pid, 'SIGKILL');
    assert.deepEqual(await heardBeforeNext(), []);
  });

  it('starts again after an installation has removed its file', async () => {
    const copy = temporaryFolder('coterie-companion-');
    cpSync(join(ROOT, 'packages/udp-sockets'), copy, { recursive: true });
    symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
    const args = [join(copy, 'dist-test/processes/doomed.js'), `${port}`, `${peer.address().port}`, 'cancel'];
    child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    await once(child.stdout!, 'data');
    rmSync(copy, { recursive: true });
    const [first] = companionsOf(child.pid!);
    process.kill(first!, 'SIGKILL');
    await until(() => readFileSync(`/proc/${first}/stat`, 'latin1').includes(') Z '));
    child.kill('SIGUSR2');
    await once(child.stdout!, 'data');
    child.kill('SIGKILL');
    assert.deepEqual(await heardBeforeNext(), goodbye());
  });

  it('sends the goodbye for a thread that is terminated, and leaves no child behind', async () => {
    const [pid, companion] = await start('thread');
    process.kill(pid, 'SIGUSR2');
    assert.deepEqual(await heardBeforeNext(), goodbye());
    await until(() => !isAlive(companion));
    assert.ok(isAlive(pid));
  });

  it('has no environment, no file but its two sockets, and less than 1 MiB of its own', async () => {
    const [, companion] = await start();
    await until(() => readdirSync(`/proc/${companion}/fd`).join() === '0,1');
    assert.equal(readFileSync(`/proc/${companion}/environ`, 'utf8'), '');
    const [, kilobytes] = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${companion}/status`, 'utf8'))!;
    assert.ok(Number(kilobytes) < 1024, kilobytes);
  });

  it('is replaced if it was killed, and ends silently with its socket', async () => {
    const socket = await open();
    const others = companionsOf(process.pid);
    const own = (): number[] => companionsOf(process.pid).filter((pid) => !others.includes(pid));
    const prepare = () =>
      socket.setGoodbye!({ datagrams: [Buffer.from('bye')], peers: [peer.address()], delay: 0 });
    try {
      assert.equal(prepare(), undefined);
      await until(() => own().length === 1);
      process.kill(own()[0]!, 'SIGKILL');
      await until(() => own().length === 0);
      assert.equal(prepare(), undefined);
      await until(() => own().length === 1);
    } finally {
      socket.close();
    }
    assert.deepEqual([own(), await heardBeforeNext()], [[], []]);
  });
});
