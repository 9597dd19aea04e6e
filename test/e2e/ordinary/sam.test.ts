import assert from 'node:assert/strict';
import { chmodSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, file, program, root, until } from '@coterie/test-support';
import { PATIENCE, type MemberProgram } from '@coterie/test-support/members/member-program';
import { INITDB, PostgresServer } from '../postgres-server.js';
import { Project } from './project.js';

const CLI = 'node_modules/@coterie/cli/bin/coterie.js';

function section(name: string, command: string, ...settings: string[]): string {
  return `process {\nname: ${name}\ncommand: ${command}\n${settings.join('\n')}\n}\n`;
}

describe('ordinary programs under sam', function () {
  this.timeout(180_000);
  let project: Project;
  let daemon: MemberProgram;

  const linesOf = (name: string): string[] =>
    readFileSync(join(project.folder, name), { encoding: 'utf8', flag: 'a+' }).split('\n').slice(0, -1);
  const server = (name: string, ...settings: string[]): string =>
    section(name, `echo $$ >>${project.folder}/${name}; exec sleep 300`, ...settings);

  async function start(...sections: string[]): Promise<void> {
    daemon = await project.daemon(`sam {\n${sections.join('')}}\n`);
  }

  beforeEach(() => void (project = new Project()));
  afterEach(async () => {
    daemon.child.kill();
    await daemon.ended();
    await project.remove();
  });

  it('are restarted during "npm ci"', async () => {
    await start(server('web'));
    await project.until(() => linesOf('web').length === 1, 'the start');
    await project.duringInstall(async () => {
      process.kill(Number(linesOf('web')[0]), 'SIGKILL');
      await daemon.says(/restarting/);
      await project.until(() => linesOf('web').length === 2 || /ENOENT/.test(daemon.said), 'the restart');
      assert.equal(linesOf('web').length, 2, daemon.said);
    });
  });

  it('keep passing their health checks during "npm ci"', async () => {
    await start(server('web', `health_command: echo >>${project.folder}/checks`, 'health_interval: 1000'));
    await project.until(() => linesOf('checks').length > 0, 'a check');
    await project.duringInstall(async () => {
      const wanted = linesOf('checks').length + 5;
      await project.until(
        () => linesOf('checks').length >= wanted || /restarting/.test(daemon.said),
        'checks',
      );
    });
    assert.doesNotMatch(daemon.said, /restarting/);
  });

  for (const [what, settings] of Object.entries({
    'health script': (volume: string) => [`health_command: ${volume}/check`],
    directory: (volume: string) => ['health_command: ./check', `directory: ${volume}`],
  }))
    it(`fail when the volume with their ${what} goes away`, async () => {
      const volume = join(project.folder, 'volume');
      chmodSync(project.write('volume/check', `#!/bin/sh\necho >>${project.folder}/checks\n`), 0o755);
      await start(server('web', ...settings(volume), 'health_interval: 1000'));
      await project.until(() => linesOf('checks').length > 1, 'a check that has passed');
      rmSync(volume, { recursive: true });
      await until(
        () => /restarting/.test(daemon.said),
        () => daemon.said,
        15_000,
      );
    });

  describe('that are scripts with a trap', () => {
    /** The job takes two seconds to end, and the script goes on only after that. */
    function script(text: string): string {
      // `timeout` of coreutils 9.1 exits without its job if the signal comes before its fork() has returned.
      const awaitParent = `until grep -q '^State:.S' /proc/$PPID/status; do sleep 0.01; done`;
      const job = project.write(
        'job',
        `trap 'trap "" TERM; sleep 2; echo saved >>log; exit' TERM; ${awaitParent}; echo works >>log; while :; do sleep 0.1; done`,
      );
      return project.write('script', `cd ${project.folder}\n${text.replace('JOB', `sh ${job}`)}`);
    }

    async function stop(parent: MemberProgram): Promise<string[]> {
      await project.until(() => linesOf('log').length > 0, 'the job');
      parent.child.kill();
      await parent.ended();
      return linesOf('log');
    }

    for (const [how, text] of Object.entries({
      timeout: `trap 'echo trapped >>log; exit' TERM; timeout 30 JOB`,
      'job control': `set -m; trap 'echo trapped >>log; exit' TERM; JOB`,
    })) {
      it(`leave a job under ${how} all of kill_timeout`, async () => {
        await start(section('backup', `exec bash ${script(text)}`));
        assert.deepEqual(await stop(daemon), ['works', 'saved', 'trapped']);
      });

      it(`end with a job under ${how} when "coterie lock" gets SIGTERM`, async () => {
        await start();
        const lock = project.run(process.execPath, CLI, 'lock', 'backup', '--', 'bash', script(text));
        assert.deepEqual(await stop(lock), ['works', 'saved', 'trapped']);
        assert.equal((await project.coterie('lock', 'backup', '--if-available', '--', 'true')).end, 0);
      });
    }

    it('end a worker under setsid by themselves (not in 0.1.5)', async () => {
      const text = `trap 'sleep 1; kill -KILL $worker; exit' TERM; setsid sh -c 'trap "echo signalled >>log" TERM; echo works >>log; while :; do sleep 0.1; done' & worker=$!; wait`;
      await start(section('web', `exec sh ${script(text)}`));
      assert.deepEqual(await stop(daemon), ['works']);
    });
  });

  it('end the workers that they have put into process groups by themselves (not in 0.1.5)', async () => {
    const supervisor = `
      if (my $worker = fork) { $SIG{TERM} = sub { sleep 1; kill KILL => $worker; print "drained\\n"; exit }; wait }
      else { setpgrp; $| = 1; $SIG{TERM} = sub { print "signalled\\n" }; print "works\\n"; sleep 1 while 1 }`;
    await start(
      section('web', `exec perl ${project.write('supervisor', supervisor)} >>${project.folder}/log`),
    );
    await project.until(() => linesOf('log').length > 0, 'the worker');
    daemon.child.kill();
    await daemon.ended();
    assert.deepEqual(linesOf('log'), ['works', 'drained']);
  });

  it('get the variables of an environment_file, also with quoted values of several lines', async () => {
    const line = 'aB3/'.repeat(19);
    const values = ['[db]\nhost=x\n\n[cache]\nsize=5', `${line}\n${line}\nQQ==`];
    const files = [...values.map((value) => `V="${value}"\n`), 'A=1\nDEBUG\nV=2\n', ''];
    await start(
      ...files.map((text, i) =>
        section(
          `web${i}`,
          `printf '%s\\n' "$V" end >${project.folder}/out${i}`,
          `environment_file: ${project.write(`${i}.env`, text)}`,
        ),
      ),
    );
    await project.until(() => files.every((_, i) => linesOf(`out${i}`).at(-1) === 'end'), 'the programs');
    assert.deepEqual(
      files.map((_, i) => linesOf(`out${i}`).slice(0, -1).join('\n')),
      [...values, '2', ''],
    );
  });

  it('have all 500 lines of a job in the log', async () => {
    await start(section('job', `seq -f 'migrated row %g.' 500`));
    await daemon.says(/row 500\./);
    const all = Array.from({ length: 500 }, (_, i) => i + 1);
    assert.equal(daemon.all(/migrated row (\d+)\./g).join(), all.join());
  });

  describeWith([root, program('setpriv'), file(INITDB)], 'such as PostgreSQL', () => {
    let postgres: PostgresServer;
    const command = (): string =>
      `${join(INITDB, '../postgres')} -D ${postgres.folder}/data -F -h '' -k ${postgres.folder}`;
    const serves = (): Promise<void> =>
      until(() => postgres.query('select').then(Boolean, () => false), 'PostgreSQL', PATIENCE, 100);

    /** The query lasts until the server has begun to shut down. */
    async function queryDuringStop(parent: MemberProgram): Promise<void> {
      await serves();
      const [blocker, client] = [await postgres.connect(), await postgres.connect()];
      await blocker.query('select pg_advisory_lock(1)');
      const outcome = client.query('select pg_advisory_lock(1), pg_sleep(0.3)').then(() => 'done', String);
      parent.child.kill();
      await parent.says(/received smart shutdown request/);
      await blocker.end();
      assert.equal(await outcome.finally(() => client.end()), 'done');
      await parent.says(/database system is shut down/);
    }

    before(() => void (postgres = new PostgresServer()));
    after(() => postgres.remove());

    it('finish a query when they are stopped', async () => {
      await start(section('db', `exec ${command()}`, 'user: postgres'));
      await queryDuringStop(daemon);
    });

    it('finish a query although the shell above them ends at once', async () => {
      await start(section('db', `${command()}; echo over`, 'user: postgres'));
      await queryDuringStop(daemon);
    });

    it('finish a query under "coterie lock"', async () => {
      await start();
      const script = `exec setpriv --reuid postgres --regid postgres --clear-groups ${command()}`;
      await queryDuringStop(project.run(process.execPath, CLI, 'lock', 'db', '--', 'sh', '-c', script));
    });

    it('end an idle connection before SIGKILL', async () => {
      await start(section('db', `exec ${command()}`, 'user: postgres'));
      await serves();
      await postgres.connect();
      daemon.child.kill();
      await daemon.ended();
      assert.match(daemon.said, /terminating connection due to administrator command/);
    });
  });
});
