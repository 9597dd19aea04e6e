import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';

const CAMPAIGN = `
import { explore } from '${import.meta.resolve('@coterie/test-support')}';
explore("a node's luck", 600, (seed) => {
  console.log('running ' + seed);
  if (seed === 12) throw new Error('a write is lost');
});`;

describe('A campaign in a test', () => {
  let folder: string;
  before(() => {
    folder = temporaryFolder('coterie-explore-');
    writeFileSync(join(folder, 'sample.mjs'), CAMPAIGN);
  });
  after(() => rmSync(folder, { recursive: true }));

  function run(seconds: string): { status: number | null; seeds: string[]; stdout: string } {
    const env = { ...process.env, COTERIE_SEED: '10', COTERIE_CAMPAIGN_SECONDS: seconds };
    const args = [join(ROOT, 'node_modules/mocha/bin/mocha.js'), 'sample.mjs'];
    const { status, stdout } = spawnSync(process.execPath, args, { cwd: folder, env, encoding: 'utf8' });
    return { status, stdout, seeds: stdout.match(/(?<=running )\d+/g) ?? [] };
  }

  it('stops at the first failure, and prints the command that repeats it', () => {
    const { status, seeds, stdout } = run('');
    assert.deepEqual([status, seeds], [1, ['10', '11', '12']]);
    assert.match(
      stdout,
      /COTERIE_SEED=12 COTERIE_CAMPAIGN_SECONDS=0 npm test -- \S+ --title 'a node'\\''s luck'/,
    );
    assert.match(stdout, /a write is lost/);
  });

  it('runs one seed in 0 seconds', () => {
    const { status, seeds } = run('0');
    assert.deepEqual([status, seeds], [0, ['10']]);
  });

  it('refuses a time that is no number', () => assert.match(run('1m').stdout, /must be a number of seconds/));
});
