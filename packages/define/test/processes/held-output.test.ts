import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';

const MODULE = new URL('../../dist/handlers/time-limit/time-limit.js', import.meta.url);

describe('A run that its time limit stops in the middle of a write', () => {
  for (const stream of ['stdout', 'stderr'] as const)
    it(`leaves ${stream} usable`, () => {
      // Each write takes longer than the limit, so the termination would always interrupt one.
      const program = `
        import { RealTimeLimit } from '${MODULE.href}';
        const stream = process.${stream};
        const write = stream._write;
        stream._write = function (...args) {
          for (const end = performance.now() + 300; performance.now() < end; );
          write.apply(this, args);
        };
        new RealTimeLimit(100).run(() => {
          stream.write('before the stop\\n');
          for (;;);
        });
        stream.write('after the stop\\n');`;
      const args = ['-C', 'coterie-modules', '--input-type=module', '-e', program];
      assert.match(spawnSync(process.execPath, args, { encoding: 'utf8' })[stream], /^after the stop$/m);
    });
});

describe('The output that a run holds back', function () {
  this.timeout(120_000);

  /** Runs `work` in a small heap. Returns the output, and by how many MiB the process has grown. */
  function outputOf(work: string): [stdout: string, stderr: string, grownMib: number] {
    const program = `
      import { RealTimeLimit } from '${MODULE.href}';
      const before = process.memoryUsage.rss();
      new RealTimeLimit(100_000).run(() => { ${work} });
      console.error('grown by', (process.resourceUsage().maxRSS * 1024 - before) >> 20);`;
    const args = ['--max-old-space-size=64', '-C', 'coterie-modules', '--input-type=module', '-e', program];
    const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', maxBuffer: 2 ** 25 });
    return [stdout, stderr, Number(/grown by (\d+)/.exec(stderr)?.[1])];
  }

  const row = `Buffer.alloc(100_000, 'x')`;
  for (const [title, count, chunk] of [
    ['large rows', 4000, `${row}.toString()`],
    ['large buffers', 4000, row],
    ['short parts of large rows', 4000, `${row}.toString().slice(0, 20)`],
    ['short parts of large buffers', 4000, `${row}.subarray(0, 20)`],
    ['empty strings', 3_000_000, `''`],
  ] as const)
    it(`takes little memory for ${title}`, () => {
      const [, stderr, grownMib] = outputOf(
        `for (let n = 0; n < ${count}; n++) process.stdout.write(${chunk});`,
      );
      assert.ok(grownMib < 200, `${grownMib} MiB: ${stderr.slice(0, 300)}`);
    });

  it('is complete below its limit, and says so if it is not', () => {
    for (const [rows, printed] of [
      [80, 80],
      [100, 83],
    ] as const) {
      const [stdout, stderr] = outputOf(`for (let n = 0; n < ${rows}; n++) console.log('x'.repeat(99_999));`);
      assert.deepEqual([stdout.length, /is dropped/.test(stderr)], [printed * 100_000, rows > printed]);
    }
  });
});
