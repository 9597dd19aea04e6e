import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { LoggingSettings } from '@coterie/config';
import { describeWith, program, root, SmallDisk, until } from '@coterie/test-support';
import { Logging } from '../dist/logging/logging.js';

function settings(more: Partial<LoggingSettings>): LoggingSettings {
  return {
    ...{ level: 'info', logfileLevel: 'info', syslogLevel: 'info' },
    ...{ toStderr: false, toLogfile: false, logfile: undefined, toSyslog: false, syslogFacility: 'daemon' },
    ...{ timestamp: 'off', subsystems: new Map() },
    ...more,
  };
}

describeWith([root], 'a log on a disk that others have filled', () => {
  let disk: SmallDisk;

  beforeEach(() => (disk = new SmallDisk()));
  afterEach(() => disk.remove());

  it('continues where it stopped when there is room again, and says what is missing', async () => {
    const logfile = join(disk.folder, 'log');
    const logging = new Logging(settings({ toLogfile: true, logfile }), false);
    const log = logging.logs('main');
    const written = () => readFileSync(logfile, 'utf8').split('\n').slice(0, -1);
    log.info('before');
    await until(() => written().length === 1);
    disk.fill();
    const text = 'x'.repeat(10_000);
    for (let i = 0; i < 1000; i++) log.info(`${i} ${text}`);
    disk.clear();
    execFileSync('mount', ['-o', 'remount,size=20m', disk.folder]);
    const gap = () => written().findIndex((line) => / lines are missing here$/.test(line));
    await until(() => {
      log.info('after');
      return gap() > 0;
    });
    const [missing] = /\d+/.exec(written()[gap()]!)!;
    assert.ok(gap() > 300 && gap() - 1 + Number(missing) >= 1000, `${missing} behind line ${gap()}`);
    const kept = written().slice(1, gap());
    assert.ok(kept.every((line, i) => line === `info    [MAIN  ] ${i} ${text}`));
    assert.match(written().at(-1)!, /after$/);
    await logging.close();
  });

  it('holds up neither the start, nor a reload, nor the end', async () => {
    disk.fill();
    const full = settings({ toLogfile: true, logfile: join(disk.folder, 'new', 'log') });
    const logging = new Logging(full, false);
    logging.logs('main').info('x');
    logging.open();
    logging.logs('main').info('y');
    await logging.close();
  });
});

describe('a log file that takes nothing', () => {
  for (const logfile of ['/dev/full', '/proc/version']) {
    it(`holds up neither a reload nor the end: ${logfile}`, async () => {
      const folder = mkdtempSync(join(tmpdir(), 'coterie-log-'));
      const other = join(folder, 'log');
      const logging = new Logging(settings({ toLogfile: true, logfile }), false);
      for (let i = 0; i < 100; i++) logging.logs('main').info('x'.repeat(1000));
      logging.open(settings({ toLogfile: true, logfile: other }));
      logging.logs('main').info('y');
      await until(() => readFileSync(other, 'utf8').endsWith('y\n'));
      await logging.close();
      rmSync(folder, { recursive: true });
    });
  }
});

describe('standard error that nobody reads', () => {
  it('takes no memory without end, and holds nothing up', async () => {
    const adapters = resolve(import.meta.dirname, '../dist/logging/logging.js');
    const script = `
      import { Logging } from ${JSON.stringify(adapters)};
      const logging = new Logging({ ...${JSON.stringify(settings({ toStderr: true }))}, subsystems: new Map() }, true);
      const log = logging.logs('main');
      for (let turn = 0; turn < 100; turn++) {
        for (let i = 0; i < 100; i++) log.info('x'.repeat(10_000));
        await new Promise(setImmediate);
      }
      console.log(process.memoryUsage().rss);
      await logging.close();
      process.exit();
    `;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script]);
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    try {
      await until(() => child.exitCode !== null);
    } finally {
      child.kill('SIGKILL');
      child.stderr.resume();
    }
    assert.ok(Number(output) > 0 && Number(output) < 120e6, output);
  });
});

const needs = [root, program('unshare'), program('logger')];
describeWith(needs, 'the system log', () => {
  /** In a mount namespace of its own, with a socket at /dev/log: prints what comes, a message a line. */
  const LISTEN = `
import os, socket, subprocess, sys
log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
log.bind('/dev/log')
log.settimeout(120)
open('heard', 'w').close()
child = subprocess.Popen(sys.argv[1:])
while True:
    message = log.recv(65536)
    print(message.decode().replace('\\n', ''), flush=True)
    with open('heard', 'ab') as heard: heard.write(message)
    if b'the end' in message: break
child.wait()
`;
  for (const kind of ['util-linux', 'busybox']) {
    describeWith(
      kind === 'busybox' ? [program('busybox'), program('python3')] : [program('python3')],
      kind,
      () => {
        it('gets each line with its priority, and long ones in pieces', async () => {
          const folder = mkdtempSync(join(tmpdir(), 'coterie-syslog-'));
          const adapters = resolve(import.meta.dirname, '../dist/logging/logging.js');
          writeFileSync(
            join(folder, 'say.mjs'),
            `import { Logging } from ${JSON.stringify(adapters)};
          import { readFileSync } from 'node:fs';
          const heard = async (text) => {
            for (let left = 20_000; left > 0 && !readFileSync('heard', 'utf8').includes(text); left--)
              await new Promise((resolve) => setTimeout(resolve, 5));
          };
          const logging = new Logging({ ...${JSON.stringify(settings({ toSyslog: true }))}, subsystems: new Map() }, false);
          const log = logging.logs('main');
          log.warn('a warning');
          await heard('a warning');
          log.info('long ' + 'é'.repeat(2000) + ' text');
          await heard(' text');
          log.error('the end');
          await logging.close();`,
          );
          writeFileSync(join(folder, 'listen.py'), LISTEN);
          const path = kind === 'busybox' ? `${folder}:${process.env['PATH']}` : process.env['PATH'];
          if (kind === 'busybox') {
            writeFileSync(join(folder, 'logger'), '#!/bin/sh\nexec busybox logger "$@"\n', { mode: 0o755 });
          }
          const inside = [
            `mkdir dev && mount -t tmpfs none dev && touch dev/null dev/urandom`,
            `mount --bind /dev/null dev/null && mount --bind /dev/urandom dev/urandom && mount --move dev /dev`,
            `exec python3 listen.py ${process.execPath} say.mjs`,
          ].join(' && ');
          const heard = execFileSync('unshare', ['--mount', 'sh', '-c', inside], {
            ...{ cwd: folder, env: { ...process.env, PATH: path }, encoding: 'utf8' },
          });
          rmSync(folder, { recursive: true });
          const messages = heard.split('\n').slice(0, -1);
          const priorities = messages.map((line) => Number(/^<(\d+)>/.exec(line)?.[1]) % 8);
          assert.deepEqual([priorities[0], priorities[1], priorities.at(-1)], [4, 6, 3], heard);
          assert.ok(messages.every((line) => Buffer.byteLength(line) <= 1024 && line.includes('coteried')));
          const long = messages.slice(1, -1).map((line) => line.replace(/^.*?coteried: (\.\.\. )?/, ''));
          assert.equal(long.join(''), `info    [MAIN  ] long ${'é'.repeat(2000)} text`);
        });
      },
    );
  }
});
