import assert from 'node:assert/strict';
import { describeRun, runCampaign, runSchedule, runScript, type Script } from '@coterie/testkit';

describe('random schedules', function () {
  this.timeout(600_000);

  it('run on all cores, with over 1000 packets on average', async () => {
    const { figures, failures } = await runCampaign({ seeds: [1000, 1009] });
    assert.deepEqual(failures, []);
    assert.equal(figures.random, 10);
    assert.ok(figures.packets > 10_000, `only ${figures.packets} packets`);
  });

  it('give the same trace for the same seed, and another for another', async () => {
    const first = await runSchedule(7);
    const again = await runSchedule(7);
    assert.equal(again.trace.hash(), first.trace.hash());
    assert.equal(again.trace.text(), first.trace.text());
    assert.notEqual((await runSchedule(8)).trace.hash(), first.trace.hash());
  });

  it('are the same when they are run again step by step, read from JSON', async () => {
    for (let seed = 2000; seed < 2010; seed++) {
      const { script, trace } = await runSchedule(seed);
      const again = await runScript(JSON.parse(JSON.stringify(script)) as Script);
      assert.equal(again.trace.text(), trace.text());
    }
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
