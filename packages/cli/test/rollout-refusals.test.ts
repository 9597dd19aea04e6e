import assert from 'node:assert/strict';
import childProcess from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { claim } from '@coterie/cli-kit/internal';
import { temporaryFolder } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { openNode } from '../dist/rollout/open-node.js';
import type { Change } from '../dist/rollout/protocol.js';
import { Step } from '../dist/rollout/step.js';

const RESTART: Change = { tarballs: [], remove: [], ignoreScripts: false, force: false, timeout: 1000 };
const REMOVAL: Change = { ...RESTART, remove: ['stock'] };

describe('The node of a generated daemon', () => {
  const pretend = pretending();
  let project: string;
  let hasSystemd: boolean;

  function write(path: string, text = ''): void {
    fs.mkdirSync(dirname(join(project, path)), { recursive: true });
    fs.writeFileSync(join(project, path), text);
  }

  /** Does what a node does with the first request of a rollout. Each call has a run folder and a lock of its own. */
  async function survey(change = RESTART, runDir = fs.mkdtempSync(join(project, 'run-'))): Promise<string> {
    pretend(process.env, { COTERIE_RUN_DIR: runDir });
    using machine = await openNode(
      { root: join(project, 'node_modules/@coterie/cli'), version: '1' },
      () => {},
    );
    return (await new Step(machine, { say() {}, mayStop: async () => '' }).survey(change)).cluster;
  }

  beforeEach(() => {
    [project, hasSystemd] = [fs.realpathSync(temporaryFolder('coterie-node-')), false];
    write('package.json', JSON.stringify({ dependencies: { '@coterie/core': '*' } }));
    write('node_modules/@coterie/core/package.json', '{ "name": "@coterie/core" }');
    write('corosync.conf', `totem {\ncluster_name: shop\n}\nsystem {\nstate_dir: ${project}/state\n}\n`);
    write('state/ringid_1');
    const { existsSync, readdirSync } = fs;
    pretend(fs, {
      existsSync: (path: string) => (path === '/run/systemd/system' ? hasSystemd : existsSync(path)),
      // The Pacemaker of another test would be a reason to refuse.
      readdirSync: (...args: Parameters<typeof readdirSync>) =>
        args[0] === '/proc' ? [] : readdirSync(...args),
    });
    pretend(process, { cwd: () => project });
  });
  afterEach(() => fs.rmSync(project, { recursive: true }));

  it('refuses a rollout only while "coterie dev" runs in its project', async () => {
    const runs = fs.mkdtempSync(join(project, 'runs-'));
    const release = claim(project, { pid: process.pid, runs, configuration: '', nodes: [] });
    await assert.rejects(survey(), /"coterie dev" runs in/);
    release();
    assert.equal(await survey(), 'shop');
  });

  it("needs the project's package manager, but not for a plain restart", async () => {
    write('pnpm-lock.yaml');
    write('bin/npm');
    fs.symlinkSync(childProcess.execSync('command -v flock').toString().trim(), join(project, 'bin/flock'));
    pretend(process, { execPath: join(project, 'bin/node') });
    pretend(process.env, { PATH: join(project, 'bin') });
    await assert.rejects(survey(REMOVAL), /it needs pnpm to install plugins/);
    assert.equal(await survey(RESTART), 'shop');
    write('bin/pnpm');
    assert.equal(await survey(REMOVAL), 'shop');
  });

  describe('whose unit has a process without a pid file in the run folder', () => {
    /** This process stands for the process of the unit, with this user and this run folder. */
    function useUnit(uid: number, runDir: string): void {
      hasSystemd = true;
      write('shop.service', 'ExecStart=coteried -f');
      const properties = { LoadState: 'loaded', MainPID: process.pid, WorkingDirectory: project };
      const show = async (_: string, args: string[]) => ({
        stdout: `${properties[args.at(-2) as keyof typeof properties]}`,
      });
      const { readFileSync, statSync } = fs;
      const proc = `/proc/${process.pid}`;
      pretend(childProcess, { execFile: Object.assign(() => {}, { [promisify.custom]: show }) });
      pretend(process, { getuid: () => 0 });
      pretend(fs, {
        statSync: (...args: Parameters<typeof statSync>) => (args[0] === proc ? { uid } : statSync(...args)),
        readFileSync: (...args: Parameters<typeof readFileSync>) =>
          args[0] === `${proc}/environ` ? `COTERIE_RUN_DIR=${runDir}\0` : readFileSync(...args),
      });
    }

    it('refuses a rollout if that process belongs to another user', async () => {
      useUnit(1000, join(project, 'run'));
      await assert.rejects(
        survey(RESTART, join(project, 'run')),
        /shop\.service runs the daemon as another user/,
      );
    });

    it('refuses a rollout if that process has another run folder', async () => {
      useUnit(0, join(project, 'other'));
      await assert.rejects(survey(RESTART, join(project, 'run')), /with another run folder/);
    });

    it('accepts a rollout if that process is only starting', async () => {
      useUnit(0, join(project, 'run'));
      assert.equal(await survey(RESTART, join(project, 'run')), 'shop');
    });
  });
});
