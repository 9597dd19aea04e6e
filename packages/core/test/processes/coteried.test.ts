import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeUdpPort, isAlive, until } from '@coterie/test-support';
import { RawClient, hello } from '../ipc/raw-client.js';
import { DaemonProcess, Installation } from '../daemon/daemon-process.js';

describe('the program coteried', function () {
  this.timeout(60_000);
  let folder: string;
  let here: Installation;
  const started: DaemonProcess[] = [];

  const start = (...args: string[]): DaemonProcess => {
    const daemon = here.start(...args);
    started.push(daemon);
    return daemon;
  };

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coteried-'));
    here = new Installation(folder);
  });

  afterEach(() => {
    for (const { child, code } of started.splice(0)) if (code === undefined) child.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });

  it('checks a configuration: all mistakes with their lines, and a code for the kind of mistake', async () => {
    here.configure('totem {\nversion: 3\ntransport: udpx\ncrypto_cipher: none\n}\n');
    const bad = start('-t');
    assert.equal(await bad.ended(), 3);
    assert.match(bad.output, /corosync\.conf:2: error: .*\[COTERIE_E_CONFIG_/);
    assert.match(bad.output, /corosync\.conf:3: error: .*\[COTERIE_E_CONFIG_TRANSPORT\]/);

    here.configureAlone(5405);
    const good = start('-t');
    assert.equal(await good.ended(), 0, good.output);
    assert.match(good.output, /no errors/);
  });

  it('finds with -t what only the code of plugins knows, with the line, and starts nothing', async () => {
    const quorum = (...lines: string[]) => {
      here.configureAlone(5405);
      const text = readFileSync(here.config, 'utf8');
      here.configure(`${text}quorum {\n${lines.join('\n')}\n}\n`);
    };
    quorum('provider: votequorum');
    const misspelt = start('-t');
    assert.equal(await misspelt.ended(), 7);
    assert.match(
      misspelt.output,
      /conf:19: error: quorum.provider names votequorum, .* write corosync_votequorum/,
    );
    const twins = 'process {\nname: web\ncommand: exec web\n}\n'.repeat(2);
    here.configureAlone(5405, `to_logfile: yes\nlogfile: ${here.config}/none/log\n`);
    here.configure(
      `${readFileSync(here.config, 'utf8')}system {\nstate_dir: ${here.config}\n}\nsam {\n${twins}}\n`,
    );
    const homeless = here.startWithoutStateDir({}, '-t');
    started.push(homeless);
    assert.equal(await homeless.ended(), 7);
    assert.match(
      homeless.output,
      /conf:18: error: cannot write the log file .*: .*conf is not a folder.*COTERIE_E_LOG_FILE/,
    );
    assert.match(
      homeless.output,
      /conf:21: error: cannot use the state folder .*: .*conf is not a folder.*STATE_WRITE/,
    );
    assert.match(homeless.output, /conf:29: error: two sections sam.process have the name web/);
    here.configureAlone(5405, `to_logfile: yes\nlogfile: ${folder}/none/log\n`);
    const maker = start('-t');
    assert.equal(await maker.ended(), 0, maker.output);
    assert.equal(existsSync(here.stateDir), false);
    quorum('provider: corosync_votequorum', 'two_node: 1', 'device {', 'model: net', 'votes: 1', '}');
    for (const mode of ['-t', '-f']) {
      const contradictory = start(mode);
      assert.equal(await contradictory.ended(), 7);
      assert.match(
        contradictory.output,
        /conf:21: error: quorum.device and quorum.two_node are mutually exclusive/,
      );
    }
  });

  it('starts without a program whose user is not there, which -t refuses', async () => {
    const port = await freeUdpPort();
    here.configureAlone(port);
    const process = 'process {\nname: web\ncommand: exec sleep 100\nuser: nobody-here\n}';
    here.configure(`${readFileSync(here.config, 'utf8')}sam {\n${process}\n}\n`);
    const check = start('-t');
    assert.equal(await check.ended(), 3);
    assert.match(
      check.output,
      /conf:22: error: this host has no user "nobody-here"\. \[COTERIE_E_CONFIG_ACC/,
    );
    const daemon = start('-f');
    await daemon.says('ready for clients');
    assert.match(daemon.output, /conf:22: warning: this host has no user "nobody-here", so the program/);
    await daemon.says('web: it could not be started: there is no user nobody-here; restarting');
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0);
  });

  it('says what is wrong with the command line, the file or the project', async () => {
    assert.equal(await start('--nonsense').ended(), 2);
    rmSync(here.config, { force: true });
    assert.equal(await start('-t').ended(), 3);
    here.configureAlone(5405);
    writeFileSync(join(folder, 'package.json'), '{"dependencies": {"coterie-no-such-plugin": "1"}}');
    const broken = start('-t', '--project', folder);
    assert.equal(await broken.ended(), 4);
    assert.match(broken.output, /coterie-no-such-plugin.*COTERIE_E_PLUGIN_NOT_INSTALLED/);
    const version = start('-v');
    assert.equal(await version.ended(), 0);
    assert.match(version.output, /^\d+\.\d+\.\d+/);
  });

  it('ends without a word when nobody reads on', async () => {
    here.configureAlone(5405);
    for (const option of ['-h', '-v', '-t']) {
      const daemon = start(option);
      daemon.child.stdout?.destroy();
      assert.deepEqual([await daemon.ended(), daemon.output], [0, ''], option);
    }
  });

  it('runs, serves clients, dumps its state and leaves when asked to', async () => {
    here.configureAlone(await freeUdpPort());
    const daemon = start('-f');
    await daemon.says('ready for clients');
    const pidFile = join(here.runDir, 'coteried.pid');
    assert.equal(readFileSync(pidFile, 'utf8'), `${daemon.child.pid}\n`);
    const client = new RawClient(join(here.runDir, 'coteried.sock'));
    client.send(hello(2));
    await until(() => client.frames().length === 1, 'the welcome');
    assert.equal(client.frames()[0]?.error, 1);

    daemon.child.kill('SIGUSR2');
    const dump = join(here.stateDir, 'state-dump.json');
    await until(() => statSync(dump, { throwIfNoEntry: false }) !== undefined, 'the state dump');
    assert.equal((JSON.parse(readFileSync(dump, 'utf8')) as { node: number }).node, 1);

    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0, daemon.output);
    await until(() => client.ended, 'the end of the connection');
    assert.equal(statSync(pidFile, { throwIfNoEntry: false }), undefined);
    assert.equal(statSync(join(here.runDir, 'coteried.sock'), { throwIfNoEntry: false }), undefined);
  });

  it('runs the plugins of this project without ajv, whose work the build has done', async () => {
    // For those who have only run tsc.
    execFileSync(process.execPath, [join(import.meta.dirname, '../../../../scripts/build/schemas.mjs')]);
    const program = `import { createRequire } from 'node:module';
      const { cache } = createRequire('/');
      process.on('exit', () => console.log(Object.keys(cache).join('\\n')));`;
    const watch = `--import=data:text/javascript,${encodeURIComponent(program)}`;
    here.configureAlone(await freeUdpPort());
    const daemon = here.startWith({ NODE_OPTIONS: watch }, '-f');
    started.push(daemon);
    await daemon.says('ready for clients');
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0, daemon.output);
    for (const name of ['contract', 'config', 'engine-cfg', 'engine-quorum'])
      assert.ok(daemon.output.includes(`/${name}/dist/validators.cjs\n`), name);
    assert.doesNotMatch(daemon.output, /\/ajv\/dist\/(?!runtime\/)/);
  });

  it('runs without a pid file where the disk is full', async () => {
    here.configureAlone(await freeUdpPort());
    symlinkSync('/dev/full', join(here.runDir, 'coteried.pid'));
    const daemon = start('-f');
    await daemon.says('ready for clients');
    assert.match(daemon.output, /cannot write the pid file: ENOSPC/);
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0, daemon.output);
  });

  it('writes down what its ring does, whole after SIGUSR2 and at its end', async () => {
    here.configureAlone(await freeUdpPort());
    const trace = join(folder, 'trace');
    const impossible = start('-f', '--trace', join(trace, 'no'));
    assert.equal(await impossible.ended(), 7);
    assert.match(impossible.output, /COTERIE_E_TRACE_FILE/);
    const daemon = start('-f', '--trace', trace);
    await daemon.says('ready for clients');
    daemon.child.kill('SIGUSR2');
    await until(() => / synchronised\n/.test(readFileSync(trace, 'utf8')), 'the end of synchronisation');
    assert.match(readFileSync(trace, 'utf8'), /^ *\d+\.\d{3} 1\.\d+ +start +20\d\d-/);
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0, daemon.output);
    assert.match(readFileSync(trace, 'utf8'), / fail +asked: SIGTERM\n$/);
  });

  it('reads its configuration again, or keeps the old one if the new one has errors', async () => {
    const port = await freeUdpPort();
    here.configureAlone(port);
    const daemon = start('-f');
    await daemon.says('ready for clients');
    const log = join(folder, 'log');
    here.configureAlone(port, `debug: on\nto_logfile: yes\nlogfile: ${log}\n`);
    daemon.child.kill('SIGHUP');
    await daemon.says('reloaded ');
    await until(() => readFileSync(log, 'utf8').includes('reloaded '), 'the line in the log file');
    here.configure('totem {\n');
    daemon.child.kill('SIGHUP');
    await daemon.says('so the daemon keeps its old configuration');
    assert.match(daemon.output, /error {3}\[MAIN {2}\] .*corosync\.conf:1: error: .*brace/);
    here.configureAlone(port, `to_logfile: yes\nlogfile: ${folder}\n`);
    daemon.child.kill('SIGHUP');
    await daemon.says('cannot reload the configuration: cannot open the log file');
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0);
  });

  it('goes to the background once it is ready, and only one runs in a run folder', async () => {
    here.configureAlone(await freeUdpPort(), `to_logfile: yes\nlogfile: ${join(folder, 'log')}\n`);
    const parent = start();
    assert.equal(await parent.ended(), 0, parent.output);
    const pid = Number(readFileSync(join(here.runDir, 'coteried.pid'), 'utf8'));
    try {
      // Lines reach the disk in the background.
      const ready = /\[MAIN {2}\] synchronised: ready for clients/;
      await until(() => ready.test(readFileSync(join(folder, 'log'), 'utf8')), 'the line in the log');
      const second = start('-f');
      assert.equal(await second.ended(), 6, second.output);
      assert.match(second.output, /COTERIE_E_IPC_IN_USE/);
      const third = start();
      assert.equal(await third.ended(), 6, third.output);
      assert.match(third.output, /COTERIE_E_IPC_IN_USE/);
    } finally {
      process.kill(pid, 'SIGTERM');
    }
    await until(() => !isAlive(pid), 'the end of the daemon');
    assert.match(readFileSync(join(folder, 'log'), 'utf8'), /ended: SIGTERM/);
  });

  it('notifies systemd that it is ready, that it is alive, and that it stops', async () => {
    here.configureAlone(await freeUdpPort());
    const told = join(folder, 'told');
    writeFileSync(join(folder, 'systemd-notify'), `#!/bin/sh\necho "$NOTIFY_SOCKET $*" >>${told}\n`, {
      mode: 0o755,
    });
    const environment = {
      NOTIFY_SOCKET: '/run/notify',
      WATCHDOG_USEC: '200000',
      PATH: `${folder}:${process.env['PATH']}`,
    };
    const daemon = here.startWith(environment, '-f');
    started.push(daemon);
    const lines = () => (existsSync(told) ? readFileSync(told, 'utf8').split('\n').slice(0, -1) : []);
    await daemon.says('ready for clients');
    await until(() => lines().length >= 4, 'READY and three signs of life');
    daemon.child.kill('SIGTERM');
    assert.equal(await daemon.ended(), 0);
    await until(() => lines().includes('/run/notify STOPPING=1'), 'STOPPING');
    assert.equal(lines()[0], '/run/notify READY=1');
    assert.deepEqual(
      new Set(lines().slice(1)),
      new Set(['/run/notify WATCHDOG=1', '/run/notify STOPPING=1']),
    );
  });

  it('keeps its state in the folder of the systemd unit', async () => {
    here.configureAlone(await freeUdpPort());
    const daemon = here.startWithoutStateDir({ STATE_DIRECTORY: `${here.stateDir}:/other` }, '-f');
    started.push(daemon);
    await daemon.says('ready for clients');
    assert.ok(existsSync(join(here.stateDir, 'ringid_1')));
  });

  it('does not start without a state folder, or with one that lies', async () => {
    here.configureAlone(await freeUdpPort());
    writeFileSync(here.stateDir, '');
    assert.equal(await start('-f').ended(), 5);
    rmSync(here.stateDir);
    const daemon = start('-f', '--state-dir', folder);
    await daemon.says('ready for clients');
    daemon.child.kill('SIGKILL');
    await daemon.ended();
    writeFileSync(join(folder, 'ringid_1'), Buffer.alloc(8, 0xff));
    const liar = start('-f', '--state-dir', folder);
    assert.equal(await liar.ended(), 5);
    assert.match(liar.output, /ringid_1 .*COTERIE_E_RING_ID/);
  });
});
