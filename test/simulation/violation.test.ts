import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';

const at = (path: string) => join(ROOT, `${path}`);
const program = at('test/support/dist/ring-campaign/command/main.js');
const preload = new URL('./planted/preload.js', import.meta.url).href;
const schedules = at('test/simulation/schedules');
const BATCH = 5;

describe('npm run sim with a planted bug', function () {
  this.timeout(600_000);

  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-violation-'))));
  after(() => rmSync(folder, { recursive: true }));

  /** Runs `npm run sim` with these arguments, and with this bug in all its processes. */
  async function sim(bug: string | undefined, ...args: string[]): Promise<{ code: number; out: string }> {
    const env = { ...process.env };
    if (bug !== undefined)
      Object.assign(env, {
        COTERIE_PLANTED_BUG: bug,
        NODE_OPTIONS: `--conditions=coterie-modules --import ${preload}`,
      });
    const child = spawn(process.execPath, [program, ...args], { cwd: folder, env });
    let out = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (bytes: Buffer) => (out += bytes.toString()));
    const [code] = (await once(child, 'close')) as [number];
    return { code, out };
  }

  /** Finds the first property in the output that was violated. */
  const violated = (out: string) => /^(\S+) at [0-9.]+ ms: /m.exec(out)?.[1];

  for (const file of readdirSync(schedules)) {
    const bug = file.replace(/\.json$/, '');
    it(`finds ${bug} again with its schedule, and nothing without the bug`, async () => {
      const schedule = join(schedules, file);
      const [planted, sound] = await Promise.all([
        sim(bug, '--schedule', schedule),
        sim(undefined, '--schedule', schedule),
      ]);
      assert.equal(planted.code, 1, planted.out);
      assert.ok(violated(planted.out) !== undefined);
      assert.equal(sound.code, 0, sound.out);
      assert.equal(violated(sound.out), undefined);
    });
  }

  it('prints the seed, the violation, its trace, the shortest schedule, and the commands that repeat it', async () => {
    const bug = 'b10-delivers-behind-gap';
    const results = join(folder, 'results.json');
    // Each failure costs a search for its shortest schedule, so the seeds end soon after the first.
    const upTo = (last: number) => sim(bug, '--seeds', `1..${last}`, '--workers', '1', '--results', results);
    let last = BATCH;
    let campaign = await upTo(last);
    while (campaign.code === 0 && last < 30) campaign = await upTo((last += BATCH));
    assert.equal(campaign.code, 1, campaign.out);
    const seed = /^Schedule (\d+): violation$/m.exec(campaign.out)?.[1];
    assert.ok(seed !== undefined, campaign.out);
    assert.match(campaign.out, /^ *[0-9]+\.[0-9]{3} \d\.\d +deliver +\S/m);
    const property = violated(campaign.out);
    const again = `To reproduce it: npm run sim -- --schedule ${join(folder, `coterie-sim-${seed}.json`)}`;
    assert.ok(campaign.out.includes(`\nTo reproduce it: npm run sim -- --replay ${seed}\n`));
    assert.ok(campaign.out.includes(`\n${again}\n`));

    const replayed = await sim(bug, '--replay', seed);
    assert.equal(replayed.code, 1);
    const shrunk = await sim(bug, '--schedule', join(folder, `coterie-sim-${seed}.json`));
    assert.equal(shrunk.code, 1);
    assert.equal(violated(shrunk.out), property);
    assert.ok(shrunk.out.length < replayed.out.length);

    const continued = await upTo(last);
    assert.equal(continued.code, 1, 'failures of before still count');
  });
});
