import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, ROOT, temporaryFolder, until } from '@coterie/test-support';

/** Seed 2 fails. With $HANG, seed 4 runs until it is interrupted. */
const CAMPAIGN = `
import { runSeeds } from '${import.meta.resolve('@coterie/test-support')}';
const { seeds, failed, sum } = await runSeeds({ name: 'sample', from: 1, count: 5 }, async (seed, signal) => {
  console.log('running ' + seed);
  if (seed === 4 && process.env.HANG) {
    const alive = setInterval(() => {}, 1000);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    clearInterval(alive);
    throw new Error('its daemons were interrupted too');
  }
  return { failure: seed === 2 ? 'seed 2 is bad' : undefined, counts: { seed } };
});
console.log(seeds + ' seeds, ' + failed + ' failed, sum ' + sum('seed'));`;

const TESTS = {
  'a.cjs': "describe('a', () => { it('good', () => {}); });",
  'b.cjs': `describe('b', () => {
    it('bad', () => b.c);
    it('interrupted', (done) => { process.once('SIGINT', () => setImmediate(done, new Error('spoilt'))); console.log('running 4'); });
    it('never', () => {});
  });`,
};

describeWith([program('git')], 'An interrupted run', () => {
  let clone: string;
  const git = (...args: string[]): unknown =>
    execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], {
      cwd: clone,
      stdio: 'pipe',
    });

  beforeEach(() => {
    clone = temporaryFolder('coterie-resume-');
    for (const [name, text] of Object.entries({
      ...TESTS,
      'campaign.mjs': CAMPAIGN,
      '.gitignore': 'build\n',
    }))
      writeFileSync(join(clone, name), text);
    git('init');
    git('add', '.');
    git('commit', '-m', 'First');
  });

  afterEach(() => rmSync(clone, { recursive: true }));

  /** With a signal, it interrupts the program at its fourth unit of work. */
  async function run(
    signal?: NodeJS.Signals,
    args = ['campaign.mjs'],
  ): Promise<{ code: unknown; lines: string[] }> {
    const env = { ...process.env, HANG: signal ?? '' };
    const child = spawn(process.execPath, args, { cwd: clone, env, stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    const closed = once(child, 'close');
    if (signal !== undefined)
      await until(() => output.includes('running 4'), 'the fourth unit', 120_000).finally(() =>
        child.kill(signal),
      );
    const [code] = (await closed) as unknown[];
    return { code, lines: output.trim().split('\n') };
  }

  const assertAfresh = async (): Promise<void> => assert.equal((await run()).lines[0], 'running 1');

  for (const signal of ['SIGINT', 'SIGKILL'] as const)
    it(`of a campaign resumes after ${signal}, and still reports its failure`, async () => {
      assert.notEqual((await run(signal)).code, 0);
      const [file] = readdirSync(join(clone, 'build/progress'));
      appendFileSync(join(clone, 'build/progress', file!), '["4",{"cut');
      assert.deepEqual(await run(), {
        code: 1,
        lines: [
          'Resuming: 3 seeds are done.',
          'seed 2 is bad',
          'running 4',
          'running 5',
          '5 seeds, 1 failed, sum 15',
        ],
      });
      await assertAfresh();
    });

  it('starts afresh on another commit', async () => {
    await run('SIGKILL');
    git('commit', '--allow-empty', '-m', 'Second');
    await assertAfresh();
  });

  it('starts afresh if the tree has changes now, or had them then', async () => {
    await run('SIGKILL');
    writeFileSync(join(clone, 'change'), '');
    await assertAfresh();
    rmSync(join(clone, 'build'), { recursive: true });
    await run('SIGKILL');
    rmSync(join(clone, 'change'));
    assert.ok(!existsSync(join(clone, 'build')));
    await assertAfresh();
  });

  for (const signal of ['SIGINT', 'SIGKILL'] as const)
    it(`of tests keeps the complete files and the real failures after ${signal}`, async () => {
      const reporter = [
        '-R',
        join(ROOT, 'scripts/test/reporter.mjs'),
        '-O',
        'account=account,progress=progress',
      ];
      await run(signal, [
        join(ROOT, 'node_modules/mocha/bin/mocha.js'),
        '-t',
        '0',
        ...reporter,
        'a.cjs',
        'b.cjs',
      ]);
      const units = readFileSync(join(clone, 'progress'), 'utf8').trim().split('\n');
      assert.deepEqual(
        units.map((line) => (JSON.parse(line) as [string])[0].replace(/^\S*\//, '')),
        ['a.cjs', 'b.cjs: b > bad'],
      );
    });
});
