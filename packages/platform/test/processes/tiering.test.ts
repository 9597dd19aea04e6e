import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';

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

describe('optimizeEarly', () => {
  it('has a function optimised after a fraction of the calls in Node.js 20, and changes nothing in others', () => {
    const [usual, early] = [callsUntilOptimized(''), callsUntilOptimized('optimizeEarly();')];
    if (process.version.startsWith('v20.')) assert(early < usual / 4, `${early} calls instead of ${usual}`);
    else assert.equal(early, usual);
  }).timeout(60_000);
});
