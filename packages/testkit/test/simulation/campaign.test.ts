import assert from 'node:assert/strict';
import { oneIn, rotate } from '@coterie/test-support';
import {
  describeRun,
  runCampaign,
  runSchedule,
  runScript,
  type Script,
} from '@coterie/test-support/ring-campaign/index';

/** The batches of seeds. `npm run sim` runs others, and more. */
const SEEDS = { firsts: Array.from({ length: 18 }, (_, i) => 1000 + 10 * i), batch: 10 };

describe('random schedules', function () {
  this.timeout(600_000);

  for (const from of rotate(0, SEEDS.firsts)) {
    const last = from + SEEDS.batch - 1;
    it(`leave everything as it should be (seeds ${from} to ${last}), on all cores`, async () => {
      const accounts: (string | undefined)[] = [];
      const { figures, failures } = await runCampaign({
        seeds: [from, last],
        onFailure: (_, account) => accounts.push(account),
      });
      assert.deepEqual(failures, [], accounts.join('\n\n'));
      assert.equal(figures.random, SEEDS.batch);
      assert.ok(figures.packets > 1000 * SEEDS.batch, `only ${figures.packets} packets`);
    });
  }

  it('are the same when they are run again step by step, read from JSON', async () => {
    for (const seed of oneIn(3, [2000, 2001, 2002, 2003, 2004, 2005, 2006, 2007, 2008, 2009])) {
      const { script, trace } = await runSchedule(seed);
      const again = await runScript(JSON.parse(JSON.stringify(script)) as Script);
      assert.equal(again.trace.text(), trace.text());
    }
  });

  it('converge after a stop that waits for a quarantined node', async () => {
    const { trace, violations } = await runScript({
      cluster: { nodes: 3, seed: 1, config: { totem: { token: 400, consensus: 1500, quarantine: 'yes' } } },
      token: 400,
      forgetful: false,
      latency: 1,
      talk: { every: 100, chance: 0.5, size: 100, share: 1, seed: 1 },
      ring: true,
      steps: [
        ...[1000, 5000, 9000].flatMap((at): Script['steps'] => [
          { at, fault: { kind: 'deafen', node: 2 } },
          { at: at + 3000, fault: { kind: 'heal' } },
        ]),
        { at: 12_200, fault: { kind: 'crash', node: 2 } },
        { at: 12_300, fault: { kind: 'leave', node: 1 } },
      ],
    });
    assert.deepEqual(violations, []);
    const end = trace.events.find(({ kind, node }) => kind === 'fail' && node === 1)!;
    assert.ok(end.at < trace.events.find(({ kind }) => kind === 'quiet')!.at, 'the checks begin after it');
    assert.ok(end.at > 13_000, 'the stop has waited');
  });

  it('are described by what led to the first violation, one line an event, and by all violations', async () => {
    const outcome = await runSchedule(7);
    const { events } = outcome.trace;
    const { at } = events[100]!;
    const violations = [
      { property: 'C1', message: 'made up', at },
      { property: 'L3', message: 'too', at: outcome.duration },
    ];
    const lines = describeRun({ ...outcome, violations }, 10).split('\n');
    assert.equal(lines.length, 14);
    assert.match(lines[0] ?? '', /^\(\d+ lines before\)$/);
    for (const line of lines.slice(1, 11)) assert.match(line, /^ *[0-9]+\.[0-9]{3} (-|\d+\.\d+) +[a-z-]+/);
    assert.ok(lines[10]?.trimStart().startsWith(at.toFixed(3)));
    assert.match(lines[11] ?? '', /^\(\d+ lines after\)$/);
    assert.deepEqual(lines.slice(12), [
      `C1 at ${at.toFixed(3)} ms: made up`,
      `L3 at ${outcome.duration.toFixed(3)} ms: too`,
    ]);
    assert.equal(describeRun(outcome, Infinity), outcome.trace.text());
  });
});
