import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LocksClient } from '@coterie/engine-locks/client';
import { killAll, launch } from '@coterie/test-support';
import { Deployment, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({ name: 'app', tables: { rows: table() }, commands: {} });`;

/** On SIGUSR2 the program becomes a leader, whose work takes 1.5 s to end. On SIGHUP it closes its member. */
const PROGRAM = `
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { LocksClient } from '@coterie/engine-locks/client';
const note = (text) => appendFileSync(options.folder + '/../notes', text + '\\n');
const locks = await LocksClient.connect(member);
process.on('SIGHUP', () => member.close().then(() => (note('closed'), process.exit())));
process.on('SIGUSR2', () => locks.lead('leader', async (signal) => {
  note('began');
  await once(signal, 'abort');
  await sleep(1500);
  note('ended');
}).catch(() => undefined));
console.log('may lead');`;

describe('a leader in a member', function () {
  this.timeout(3 * PATIENCE_MS);
  const deployed = Deployment.shared('member', SOURCE, { program: PROGRAM });

  /** Lets `leader` take the lock, ends it with `signal`, and returns its notes at the moment of the next grant. */
  async function notesAtNextGrant(
    d: Deployment,
    leader: { kill(signal: NodeJS.Signals): unknown },
    signal: NodeJS.Signals,
  ): Promise<string[]> {
    const file = join(d.folder, 'notes');
    const read = (): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');
    const earlier = read().length;
    const notes = (): string[] => read().slice(earlier).split('\n').slice(0, -1);
    leader.kill('SIGUSR2');
    await d.until(() => notes().includes('began'), 'the leader');
    await using locks = await LocksClient.connect({ runDir: d.runDir(3) });
    const next = locks.request('leader', notes);
    await d.until(async () => (await locks.query('leader')).pending.length === 1, 'the next leader');
    leader.kill(signal);
    return (await next).filter((note) => note !== 'closed');
  }

  async function leaderOn(d: Deployment, node: number) {
    await d.until(
      () => readFileSync(join(d.folder, `node${node}.log`), 'utf8').includes('may lead'),
      'its start',
    );
    return d.process(node);
  }

  it('has ended its work before the next grant, if it closes the member that it shares with another process', () =>
    deployed(async (d) => {
      const [, ...args] = (await leaderOn(d, 1)).spawnargs.slice(
        d.process(1).spawnargs.indexOf('member.mjs') - 1,
      );
      const options = JSON.stringify({ ...(JSON.parse(args[1]!) as object), port: 0 });
      const log = join(d.folder, 'second.log');
      const cwd = join(d.engineFolder(1), '../..');
      const second = launch([process.execPath, 'member.mjs', options], { cwd, log });
      try {
        await d.until(
          () => readFileSync(log, 'utf8').includes('may lead'),
          () => readFileSync(log, 'utf8'),
        );
        assert.deepEqual(await notesAtNextGrant(d, second, 'SIGHUP'), ['began', 'ended']);
        await d.until(() => second.exitCode === 0, 'the end of the second process');
        assert.ok(d.running.includes(1));
      } finally {
        await killAll([second]);
      }
    }));

  it('has ended its work before the next grant, if it closes its member', () =>
    deployed(async (d) => {
      assert.deepEqual(await notesAtNextGrant(d, await leaderOn(d, 1), 'SIGHUP'), ['began', 'ended']);
      await d.until(() => !d.running.includes(1), 'the end of node 1');
    }));

  it('does not delay the stop after a signal without a handler, because its code runs no more', () =>
    deployed(async (d) => {
      assert.deepEqual(await notesAtNextGrant(d, await leaderOn(d, 2), 'SIGTERM'), ['began']);
      await d.until(() => !d.running.includes(2), 'the end of node 2');
      assert.doesNotMatch(d.log(2), /COTERIE_E_PLUGIN_TIMEOUT/);
    }));
});
