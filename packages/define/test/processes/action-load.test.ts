import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support';
import { ActionProcess } from '../../dist/ring/actions/action-process.js';
import { loadedCode } from '../../dist/workers/launch.js';

describe('a process for actions that cannot load its engine', function () {
  this.timeout(300_000);

  for (const [source, expected] of [
    ['throw new Error("not now")', /^importing its module failed: .*not now/],
    ['export {}', /^importing its module does not define it$/],
  ] as const)
    it(`tells its node the reason, and is ended (${source})`, async () => {
      const code = loadedCode({ name: 'queue', version: 1, modules: [`data:text/javascript,${source}`] });
      const ofProcess = { run: (_: string, work: () => void) => work(), end: () => undefined };
      const injection = { owner: { child: () => ofProcess } };
      let child!: ActionProcess;
      const reason = await new Promise<string>((unusable) => {
        const owner = { timers: new ManualTime(), injection, unusable, changed: () => undefined };
        child = new ActionProcess(owner as never, code);
      });
      assert.match(reason, expected);
      assert.ok(child.hasEnded);
    });
});
