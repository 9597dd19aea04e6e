import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { ROOT, until } from '@coterie/test-support';
import { runSchedule, type ResultsData } from '@coterie/test-support/ring-campaign/index';

/** Milliseconds to wait for the first results. */
const DEADLINE = 90_000;
const PROGRAM = join(ROOT, 'test/support/dist/ring-campaign/command/main.js');

describe('npm run sim', function () {
  this.timeout(600_000);

  let folder: string;
  let file: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-sim-'))));
  beforeEach(() => (file = join(folder, `${Math.random()}.json`)));
  after(() => rmSync(folder, { recursive: true }));

  function start(...args: string[]) {
    const child = spawn(process.execPath, [PROGRAM, ...args], { cwd: folder });
    const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { child, ended: ended.then(([out, err]) => ({ out, err, exit: child.exitCode })) };
  }

  const run = (...args: string[]) => start(...args).ended;

  it('runs random schedules, writes the figures, and continues from them', async () => {
    const first = await run('--seeds', '7..8', '--results', file);
    assert.equal(first.exit, 0, first.err);
    assert.match(first.out, /^2 random and 0 systematic schedules in .*\nNo failures\.\n$/);
    const second = await run('--from', '7', '--count', '3', '--results', file, '--json');
    assert.equal(second.exit, 0, second.err);
    const { figures, seeds, complete, failures } = JSON.parse(second.out) as ResultsData & {
      complete: boolean;
    };
    assert.equal(figures.random, 3);
    assert.deepEqual(seeds, [[7, 9]]);
    assert.deepEqual(failures, []);
    assert.ok(complete);
    const third = await run('--seeds', '7..9', '--results', file);
    assert.match(third.out, /^Resuming .*: 3 of 3 schedules are done\.\n3 random/);
  });

  it('stops at Ctrl-C, and keeps the figures', async () => {
    const command = start('--seeds', '1..1000000', '--results', file, '--workers', '1', '--json');
    await until(() => existsSync(file), 'the first results', DEADLINE);
    command.child.kill('SIGINT');
    const { exit, out } = await command.ended;
    assert.equal(exit, 1);
    const { complete, figures } = JSON.parse(out) as ResultsData & { complete: boolean };
    assert.equal(complete, false);
    assert.ok(figures.random > 0);
    assert.deepEqual((JSON.parse(readFileSync(file, 'utf8')) as ResultsData).figures, figures);
  });

  it('prints the trace of a seed, a name and a file', async () => {
    const { trace, script } = await runSchedule(7);
    const hash = trace.hash().toString(16).padStart(8, '0');
    const seed = await run('--replay', '7');
    assert.equal(seed.exit, 0, seed.err);
    assert.ok(seed.out.includes(trace.text()));
    assert.ok(seed.out.endsWith(`trace ${hash}\n`));
    writeFileSync(file, JSON.stringify(script));
    const written = await run('--schedule', file, '--json');
    assert.equal((JSON.parse(written.out) as { hash: string }).hash, hash);
    const named = await run('--replay', 'boot/2/kill/1@9');
    assert.equal(named.exit, 0, named.err);
    assert.match(named.out, /kill\/1@9/);
  });

  it('runs schedules over a transport, and repeats one of them', async () => {
    const campaign = await run('--transport', 'knet', '--seeds', '7..8', '--results', file, '--json');
    assert.equal(campaign.exit, 0, campaign.err);
    assert.equal((JSON.parse(campaign.out) as ResultsData).transport, 'knet');
    const others = await run('--seeds', '7..8', '--results', file);
    assert.match(others.err, /holds results over knet/);
    const again = await run('--replay', 'knet-7');
    assert.equal(again.exit, 0, again.err);
    assert.match(again.out, /\ntransport knet with /);
  });

  for (const [what, args, message] of [
    ['an unknown name', ['--replay', 'nonsense'], /nonsense/],
    ['a missing file', ['--schedule', 'nowhere.json'], /nowhere/],
    ['seeds in the wrong format', ['--seeds', '1-9'], /1\.\.1000/],
    ['seeds that descend', ['--seeds', '9..1'], /must not be lower than the first/],
    ['results for random seeds', ['--count', '1', '--results', 'r.json'], /--from/],
    ['an unknown option', ['--seed', '1'], /--seed/],
    ['a count that is no number', ['--count', 'many'], /--count many/],
    ['an unknown transport', ['--transport', 'udp'], /knet/],
    ['a replay with seeds', ['--replay', '7', '--seeds', '1..2'], /no other option/],
    ['two ranges of seeds', ['--seeds', '1..2', '--from', '0'], /cannot be combined/],
  ] as const) {
    it(`refuses ${what}`, async () => {
      const { exit, err } = await run(...args);
      assert.equal(exit, 1);
      assert.equal(err.split('\n').length, 2, `more than one line: ${err}`);
      assert.match(err, message);
    });
  }

  it('names the mistake in the file of a schedule', async () => {
    const { script } = await runSchedule(7);
    const steps = [{ at: 1, fault: { kind: 'crash', node: 'one' } }];
    writeFileSync(file, JSON.stringify({ ...script, steps }));
    const { exit, err } = await run('--schedule', file);
    assert.equal(exit, 1);
    assert.match(err, /steps\/0\/fault\/node must be integer/);
  });
});
