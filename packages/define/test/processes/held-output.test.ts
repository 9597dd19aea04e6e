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
