import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';

describe('the heap of a daemon', () => {
  it('has no more room for new objects while it starts, and gets it afterwards', () => {
    const program = `
      import { getHeapSpaceStatistics } from 'node:v8';
      import { letHeapGrow } from '${new URL('../../dist/adapters/heap.js', import.meta.url).href}';
      const kept = [];
      const room = () => {
        for (let i = 0; i < 1_000_000; i++) kept.push({ i });
        return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size;
      };
      letHeapGrow(false);
      const starting = [room(), room()];
      letHeapGrow(true);
      room();
      console.log(JSON.stringify({ starting, running: room() }));
    `;
    // From Node.js 24 on, the space exceeds its size for a while during incremental marking.
    const args = ['--no-incremental-marking', '--input-type=module', '-e', program];
    const output = execFileSync(process.execPath, args, {
      encoding: 'utf8',
    });
    const { starting, running } = JSON.parse(output) as { starting: number[]; running: number };
    assert.equal(starting[1], starting[0], output);
    assert.ok(running > 2 * starting[0]!, output);
  });
});
