import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  childrenOf,
  describeWith,
  now,
  prebuilds,
  program,
  root,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import { SamClient, type ProgramEntry } from '../../dist/client/index.js';
import { Coteried, ROOT } from '../coteried.js';

const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
const QUORUM = 'requires_quorum: yes';

function section(name: string, command: string, ...settings: string[]): string {
  return `process {\nname: ${name}\ncommand: ${command}\n${settings.join('\n')}\n}\n`;
}

function runs(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  } catch {
    return false;
  }
}

describeWith([prebuilds, program('redis-server')], 'programs under their keepers', function () {
  this.timeout(120_000);
  const seen = new Set<number>();
  let folder: string;
  let daemon: Coteried;

  const file = (name: string): string => join(folder, name);
  const sleeper = (name: string): string => `echo $$ >${file(name)}; exec sleep 300`;
  const redis = (): string =>
    `redis-server --daemonize yes --port 0 --unixsocket ${file('socket')} --pidfile ${file('redis')} --dir ${folder}`;
  const ended = (...pids: number[]): Promise<void> =>
    until(() => !pids.some(runs), 'the end of the processes');
  const logs = (pattern: RegExp): Promise<void> =>
    until(
      () => pattern.test(daemon.output),
      () => `${pattern} in\n${daemon.output.slice(-2000)}`,
    );
  const coterie = (...args: string[]): Promise<string> =>
    new Promise((resolve) =>
      execFile(process.execPath, [CLI, ...args, '--run-dir', daemon.runDir], (_, out, err) =>
        resolve(out + err),
      ),
    );

  async function start(...sections: string[]): Promise<void> {
    daemon = await Coteried.start(`sam {\n${sections.join('')}}\n`);
  }

  /** Waits for a process id that this file has not had before. */
  async function pidIn(name: string): Promise<number> {
    let pid = 0;
    await until(
      () => existsSync(file(name)) && (pid = Number(readFileSync(file(name), 'utf8'))) > 0 && !seen.has(pid),
      name,
    );
    seen.add(pid);
    return pid;
  }

  async function entry(id: string): Promise<ProgramEntry> {
    await using client = await SamClient.connect({ runDir: daemon.runDir });
    return (await client.list()).find((each) => each.id === id)!;
  }

  function samRun(script: string): ChildProcess {
    const args = ['sam', 'run', '--requires-quorum', '--run-dir', daemon.runDir, '--', 'sh', '-c', script];
    const child = spawn(process.execPath, [CLI, ...args], { stdio: 'ignore' });
    seen.add(child.pid!);
    return child;
  }

  async function startEscapers(): Promise<number[]> {
    await start(
      section('redis', redis(), QUORUM),
      section('forks', `setsid -f sh -c 'trap "" TERM; ${sleeper('forks')}'`, QUORUM, 'kill_timeout: 200'),
      section('wrapped', `timeout 300 sh -c '${sleeper('wrapped')}'; echo over`, QUORUM),
    );
    return await escapers();
  }
  const escapers = (): Promise<number[]> => Promise.all(['redis', 'forks', 'wrapped'].map(pidIn));

  beforeEach(() => void (folder = temporaryFolder('coterie-keeper-')));
  afterEach(async () => {
    for (const pid of seen) if (runs(pid)) process.kill(pid, 'SIGKILL');
    seen.clear();
    daemon.resume();
    await daemon[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });

  it('end after kill -9 of the daemon, if they require quorum', async () => {
    const pids = await startEscapers();
    await daemon.end('SIGKILL');
    await ended(...pids);
  });

  it('end beside a frozen daemon, also under "sam run", and return without a counted failure', async () => {
    const pids = await startEscapers();
    samRun(sleeper('run'));
    pids.push(await pidIn('run'));
    process.kill(daemon.pid, 'SIGSTOP');
    await ended(...pids);
    daemon.resume();
    await Promise.all([escapers(), pidIn('run')]);
    assert.equal((await entry('redis')).restarts, 0);
  });

  it('end after kill -9 of "sam run"', async () => {
    await start();
    const supervisor = samRun(`${redis()}; ${sleeper('run')}`);
    const pids = [await pidIn('redis'), await pidIn('run')];
    supervisor.kill('SIGKILL');
    await ended(...pids);
  });

  it('end if their keepers are killed together with the daemon', async () => {
    await start(section('child', `sh -c '${sleeper('child')}'; echo over`, QUORUM));
    const pid = await pidIn('child');
    process.kill(daemon.pid, 'SIGSTOP');
    for (const keeper of childrenOf(daemon.pid, 'coterie-keeper')) process.kill(keeper, 'SIGKILL');
    await daemon.end('SIGKILL');
    await ended(pid);
  });

  it('are replaced if only their keeper is killed', async () => {
    await start(section('web', sleeper('web'), 'backoff: 100'));
    const pid = await pidIn('web');
    for (const keeper of childrenOf(daemon.pid, 'coterie-keeper')) process.kill(keeper, 'SIGKILL');
    await pidIn('web');
    assert.equal(runs(pid), false);
  });

  it('end beside a frozen or killed daemon without native code too', async () => {
    const web = section('web', `trap '' TERM; ${sleeper('web')}`, QUORUM, 'kill_timeout: 200');
    daemon = await Coteried.start(`sam {\n${web}}\n`, { ...process.env, LIBC: 'musl' });
    for (const signal of ['SIGSTOP', 'SIGKILL'] as const) {
      const pid = await pidIn('web');
      // The shell that guards the program starts just after it.
      await logs(new RegExp(`web: process ${pid}: started`));
      process.kill(daemon.pid, signal);
      await ended(pid);
      daemon.resume();
    }
    await logs(/COTERIE_W_NATIVE_PART: supervised programs/);
  });

  it('leave no process after "sam stop" and after the end of the daemon', async () => {
    const pids = await startEscapers();
    const names = ['redis', 'forks', 'wrapped'];
    await using client = await SamClient.connect({ runDir: daemon.runDir });
    for (const name of names) await client.stop(name);
    assert.deepEqual(pids.filter(runs), []);
    for (const name of names) await client.start(name);
    const next = await escapers();
    await daemon.end();
    assert.deepEqual(next.filter(runs), []);
  });

  it('get one warning in each process group, as soon as its parent has ended', async () => {
    writeFileSync(
      file('worker'),
      `trap 'echo warned' TERM; echo $$ >${file('pid')}; sleep 300 & wait; sleep 0.3; echo saved`,
    );
    await start(section('web', `setsid sh ${file('worker')}; echo over`, 'kill_timeout: 80000'));
    const pid = await pidIn('pid');
    await until(() => childrenOf(pid, 'sleep').length > 0, 'the child of the worker');
    const stopped = daemon.end();
    await logs(/web: \| saved/);
    await stopped;
    assert.equal(daemon.output.match(/\| warned/g)?.length, 1);
  });

  it('have no more than a shared burst in the log when many end at once', async () => {
    const began = now();
    await start(...Array.from({ length: 20 }, (_, i) => section(`job${i}`, 'seq 2000')));
    await until(() => daemon.output.match(/\| 2000$/gm)?.length === 20, 'the last line of each');
    const lines = daemon.output.match(/: \| /g)!.length;
    assert.ok(lines >= 10_000 && lines <= 10_000 + 20 * 120 + (now() - began), `${lines} lines`);
  });

  it('get each line of environment_file, and the database has no value of a variable', async () => {
    writeFileSync(file('env'), '# shop\nUSER=shop\nPASSWORD="in a file"\n');
    const settings = [`environment_file: ${file('env')}`, 'environment: TOKEN=inline'];
    await start(
      section('web', 'echo "$USER,$PASSWORD,$TOKEN." | tr a-z A-Z', ...settings),
      section('other', 'true'),
    );
    await logs(/web: \| SHOP,IN A FILE,INLINE\./);
    const keys = await coterie('db', 'tree', 'sam');
    assert.match(keys, /TOKEN=\(redacted\)/);
    assert.doesNotMatch(keys, /inline|in a file/);
    assert.equal(await coterie('sam', 'restart', 'web'), '');
    writeFileSync(file('env'), 'USER=shop\nPASSWORD=rotated\n');
    assert.match(
      await coterie('sam', 'restart', 'web'),
      /environment_file .* has changed: run "coterie reload"/,
    );
    assert.equal(await coterie('sam', 'restart', 'other'), '');
    assert.match(await coterie('reload'), /sam.process.environment/);
    await logs(/web: \| SHOP,ROTATED,INLINE\./);
    assert.equal(await coterie('sam', 'restart', 'web'), '');
  });

  it('are listed with the pid of their daemon, whose failure restarts them', async () => {
    await start(
      section('redis', redis(), 'backoff: 100'),
      section('broken', 'redis-server --daemonize yes --port 0 --pidfile ""'),
    );
    const pid = await pidIn('redis');
    await until(async () => (await entry('redis')).pid === pid, 'the pid of Redis');
    assert.equal((await entry('redis')).state, 'running');
    process.kill(pid, 'SIGKILL');
    await pidIn('redis');
    await logs(/broken: it exited with code 1; restarting/);
  });

  it('lose the background jobs of a shell that has ended', async () => {
    await start(section('job', `sleep 300 & echo $! >${file('job')}`));
    await ended(await pidIn('job'));
  });

  it('have their output in the log as text, and its last lines with a failure', async () => {
    await start(
      section(
        'web',
        String.raw`printf 'a\033[2J\0b\n'; ls /no-such-folder; printf last >/dev/stderr; exit 2`,
      ),
    );
    await logs(/web: \| a\\x1b\[2J\\x00b\n.*web: \| ls: .*\n.*web: \| last\n.*exited with code 2/);
    for (const command of [['logs'], ['status'], ['sam', 'list']])
      assert.match(await coterie(...command), /no-such-folder/, command.join(' '));
  });

  it('are not slowed down by a flood of output, of which the daemon gets a bounded rate and the end', async () => {
    const began = now();
    await start(section('flood', 'yes | head -c 200000000; echo cause; exit 1', 'policy: quit'));
    await logs(/flood: not restarted/);
    const lines = daemon.output.match(/flood: \| y$/gm)!.length;
    // A burst, a batch and the tail, besides the rate.
    assert.ok(lines <= 2000 + 20 + 2000 + (now() - began) / 5, `${lines} lines`);
    assert.match(daemon.output, /flood: \d+ bytes of output have exceeded/);
    assert.match(daemon.output, /"output: inherit".*COTERIE_W_LIMIT/);
    assert.equal((await entry('flood')).lastOutput, 'y\ny\ny\ny\ncause');
  });

  it('have the end of a burst of output in the log, without its backlog', async () => {
    await start(section('burst', 'seq 1 500000; exec sleep 300'), section('parent', 'sleep 300 & exit 0'));
    await logs(/burst: \| 500000/);
    assert.ok(daemon.output.match(/burst: \| /g)!.length < 1000);
    await logs(/parent: .*processes that it has started are told to end/);
  });

  it('have their sections checked and compared by a reload', async () => {
    const last = section('last', 'true');
    await start(section('web', 'true'), last);
    daemon.configure(`sam {\n${section('web', 'true', 'after: typo')}${last}}\n`);
    assert.match(await coterie('reload'), /corosync.conf:\d+.*COTERIE_E_SAM_ORDER/s);
    assert.doesNotMatch(daemon.output, /reloaded \//);
    daemon.reload();
    await logs(/have not changed/);
    assert.match(await coterie('status'), /sam is not in force/);
    daemon.configure(`sam {\n${section('web', 'true')}${last}}\n`);
    await coterie('reload');
    assert.doesNotMatch(await coterie('status'), /sam is not in force/);
    daemon.configure(`sam {\n${section('renamed', 'true')}${last}}\n`);
    assert.match(await coterie('reload'), /changes: sam.process/);
  });

  it('have an exit with 0 in the log', async () => {
    await start(section('web', `trap 'exit 0' TERM; echo $$ >${file('web')}; sleep 300 & wait`));
    process.kill(await pidIn('web'), 'SIGTERM');
    await logs(/web: process \d+: it exited with code 0/);
  });

  it('pass their output, processes and exit code on to the next daemon', async () => {
    const awaits = (name: string): string => `until [ -e ${file(name)} ]; do sleep 0.05; done`;
    const job = `${awaits('speak')}; echo alone; echo $$ >${file('job')}; ${awaits('end')}`;
    await start(
      section('job', job, 'on_daemon_stop: keep'),
      section('redis', redis(), 'on_daemon_stop: keep'),
    );
    const pid = await pidIn('redis');
    await daemon.end();
    writeFileSync(file('speak'), '');
    await pidIn('job');
    await daemon.start();
    await logs(/job: \| alone/);
    writeFileSync(file('end'), '');
    await until(async () => (await entry('job')).reason === 'it has ended by itself', 'the end of the job');
    assert.equal((await entry('redis')).pid, pid);
    assert.equal(await coterie('sam', 'restart', 'redis'), '');
    assert.equal(runs(pid), false);
    await pidIn('redis');
  });

  it('have the password that an earlier daemon has given them masked in their output', async () => {
    const job = `trap 'echo "bye $PASSWORD"; exit' TERM; echo $$ >${file('job')}; while :; do sleep 0.05; done`;
    const withPassword = (password: string): string =>
      section('job', job, 'on_daemon_stop: keep', `environment: PASSWORD=${password}`);
    await start(withPassword('hunter1'));
    await daemon.hasRecorded(await pidIn('job'));
    await daemon.end();
    daemon.configure(`sam {\n${withPassword('hunter2')}}\n`);
    await daemon.start();
    await logs(/job: \| bye \(redacted\)/);
    await pidIn('job');
    daemon.configure(`sam {\n${withPassword('hunter3')}}\n`);
    daemon.reload();
    await pidIn('job');
    await coterie('sam', 'stop', 'job');
    await logs(/(job: \| bye \(redacted\)[^]*){3}/);
  });

  it('are not blamed for heartbeats that a paused daemon has not read', async () => {
    await start(
      section(
        'web',
        'while echo beat >&3; do sleep 0.1; done',
        'health_check: pipe',
        'health_interval: 1500',
      ),
    );
    await until(async () => (await entry('web')).lastUpdated > 0n, 'a heartbeat');
    process.kill(daemon.pid, 'SIGSTOP');
    await delay(2000);
    daemon.resume();
    await entry('web');
    assert.deepEqual(await entry('web').then(({ reason, restarts }) => [reason, restarts]), ['', 0]);
  });

  it('start after a health command has passed, and restart when it hangs', async () => {
    const ping = `redis-cli -s ${file('socket')} ping`;
    await start(
      section('shop', ping, 'after: redis', 'policy: quit'),
      section(
        'redis',
        `sleep 0.3; ${redis()}`,
        `health_command: ${ping}`,
        'health_interval: 700',
        'kill_timeout: 0',
        'backoff: 100',
      ),
    );
    await logs(/shop: \| PONG/);
    process.kill(await pidIn('redis'), 'SIGSTOP');
    await logs(/redis: its health command has timed out; restarting/);
    await pidIn('redis');
  });

  describeWith([root], 'as another user', () => {
    it('get a directory, and the home and groups only on request', async () => {
      const report = 'echo $PWD,$HOME,$(grep Groups /proc/self/status) >/dev/stderr';
      await start(
        section('full', report, 'user: daemon', 'login: yes', 'directory: /usr'),
        section('bare', report, 'user: daemon', 'directory: /'),
        section('lost', 'true', 'directory: /no-such-folder'),
      );
      const expected = execFileSync('sh', ['-c', 'echo ~daemon | tr "\n" ,; echo Groups: $(id -G daemon)'], {
        encoding: 'utf8',
      });
      await logs(new RegExp(`full: \\| /usr,${expected}`));
      await logs(/bare: \| \/,,Groups:\n/);
      await logs(/lost: it could not be started: chdir \/no-such-folder ENOENT/);
    });

    it('cannot be taken over through their keeper while no daemon runs', async () => {
      await start(section('web', sleeper('web'), 'on_daemon_stop: keep'));
      const pid = await pidIn('web');
      const [keeper] = childrenOf(daemon.pid, 'coterie-keeper');
      const [, address] = /\0ADDRESS=([^\0]+)/.exec(readFileSync(`/proc/${keeper}/environ`, 'utf8'))!;
      await daemon.end();
      const orderKill = async (user: string): Promise<void> => {
        const script = `process.setuid('${user}'); net.connect('\\0${address}').on('error', () => {}).resume().write('signal 9\\n')`;
        await once(spawn(process.execPath, ['-e', script], { stdio: 'inherit' }), 'exit');
      };
      await orderKill('nobody');
      assert.equal(runs(pid), true);
      await orderKill('root');
      assert.equal(runs(pid), false);
    });
  });
});
