import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';

const tiering = new URL('../../dist/processes/tiering.js', import.meta.url).href;

/** Whether V8 optimises a function that is hot after this step. */
function optimizesAfter(step: string): boolean {
  const program = `
    import { stopOptimizing } from ${JSON.stringify(tiering)};
    const often = (sum) => { for (let i = 0; i < 2000; i++) sum += i % 7; return sum; };
    const heat = () => { for (let i = 0; i < 3000; i++) often(i); };
    %NeverOptimizeFunction(heat);
    ${step};
    heat();`;
  const v8 = ['--allow-natives-syntax', '--no-concurrent-recompilation', '--trace-opt'];
  const trace = execFileSync(process.execPath, [...v8, '--input-type=module', '-e', program]);
  return /completed .*often.*TURBOFAN/.test(trace.toString());
}

describe("V8's optimising compiler", () => {
  it('stays off when the process ends', () => {
    assert.deepEqual(['', 'stopOptimizing()'].map(optimizesAfter), [true, false]);
  });
});
