import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';

const tiering = new URL('../../dist/processes/tiering.js', import.meta.url).href;

/** The calls after which V8 has optimised a small function. It counts bytecode, not time. */
function callsUntilOptimized(before: string): number {
  const program = `
    import { optimizeEarly } from ${JSON.stringify(tiering)};
    ${before}
    const handle = (message) => (message.seq + 1) % 7 + message.size * 2;
    function count() {
      const OPTIMIZED = 16;
      let calls = 0;
      while ((%GetOptimizationStatus(handle) & OPTIMIZED) === 0) handle({ seq: calls++, size: 64 });
      return calls;
    }
    %NeverOptimizeFunction(count);
    console.log(count());`;
  const flags = ['--allow-natives-syntax', '--no-concurrent-recompilation', '--input-type=module'];
  const { stdout, stderr, status } = spawnSync(process.execPath, [...flags, '-e', program], {
    encoding: 'utf8',
    timeout: 20_000,
  });
  assert.deepEqual([status, stderr], [0, '']);
  return Number(stdout);
}

/** Whether V8 optimises a function that is hot after each of these steps. */
function optimizedAfter(steps: readonly string[], ...flags: string[]): boolean[] {
  const program = `
    import { mock } from 'node:test';
    import { letOptimize, optimizeOnStableRings, stopOptimizing } from ${JSON.stringify(tiering)};
    mock.timers.enable({ apis: ['setTimeout'] });
    const ring = (kind) => optimizeOnStableRings({ kind });
    const often = (sum) => { for (let i = 0; i < 2000; i++) sum += i % 7; return sum; };
    const heat = () => { for (let i = 0; i < 3000; i++) often(i); %DebugPrint('heated'); };
    %NeverOptimizeFunction(heat);
    ${steps.map((step) => `${step}; heat();`).join('')}`;
  const v8 = ['--allow-natives-syntax', '--no-concurrent-recompilation', '--trace-opt', ...flags];
  const output = execFileSync(
    process.execPath,
    [...v8, '--no-warnings', '--input-type=module', '-e', program],
    {
      encoding: 'utf8',
    },
  );
  const traces = output.split(/.*heated.*/).slice(0, steps.length);
  return traces.map((trace) => /completed .*often.*TURBOFAN/.test(trace));
}

describe("V8's optimising compiler", () => {
  /** Only the compiler of Node.js 20 pauses. Others must optimise at once. */
  function mustPauseUntilLast(...steps: string[]): void {
    const expected = process.version.startsWith('v20.') ? steps.length - 1 : 0;
    assert.equal(optimizedAfter(steps).indexOf(true), expected);
  }

  it('pauses, and then optimises what was hot meanwhile', () => {
    mustPauseUntilLast('letOptimize(false)', 'letOptimize(true)');
  });

  it('pauses from a change of the ring until it is synchronised', () => {
    mustPauseUntilLast("ring('state')", "ring('regular')", "ring('synchronised')");
  });

  it('resumes during a long synchronisation', () => {
    const state = "ring('state'); mock.timers.tick(1999)";
    mustPauseUntilLast(state, state, 'mock.timers.tick(1)');
  });

  it('stays off when the process ends', () => {
    assert.deepEqual(optimizedAfter(['stopOptimizing()', "ring('synchronised')"]), [false, false]);
  });

  it('stays off if Node.js was started without it', () => {
    assert.deepEqual(optimizedAfter(['letOptimize(true)'], '--no-opt'), [false]);
  });
});

describe('optimizeEarly', () => {
  it('has a function optimised after a fraction of the calls in Node.js 20, and changes nothing in others', () => {
    const [usual, early] = [callsUntilOptimized(''), callsUntilOptimized('optimizeEarly();')];
    if (process.version.startsWith('v20.')) assert(early < usual / 4, `${early} calls instead of ${usual}`);
    else assert.equal(early, usual);
  }).timeout(60_000);
});
