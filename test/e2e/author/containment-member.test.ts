import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeUdpPorts } from '@coterie/test-support';
import { joining, MemberProject, onPorts, PATIENCE } from '@coterie/test-support/members/member-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { ENGINES, writeBuggyEngines } from './buggy-engines.js';

const ACT = `
import { empty } from '@coterie/sdk';
import { connect } from '@coterie/sdk/client';
import { json } from '@coterie/sdk/json';
async function act(engine, bug) {
  const client = await connect({ ...member, service: ${JSON.stringify(ENGINES)}[engine].service, wait: ${PATIENCE} });
  await client.call(0, json(), { bug }, empty).finally(() => client.close());
}
`;

describe('the bugs of an engine, in a member', function () {
  this.timeout(3 * PATIENCE);
  let folder: string;
  let project: MemberProject;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-bugs-'));
    new DaemonFolder(folder).install(writeBuggyEngines(folder));
    project = new MemberProject(folder);
  });

  after(async () => {
    await project.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  for (const thread of ['worker', 'program']) {
    it(`are contained with thread "${thread}", and the program's own errors are not`, async () => {
      const options = { members: onPorts(await freeUdpPorts(1)), node: 1, engines: ['buggy'], thread };
      const program = project.start(`${ACT}${joining(options)}
        const listener = (error) => console.log('the program hears', error.message);
        process.on('unhandledRejection', listener);
        for (const bug of ['rejects', 'rejectsText', 'callback']) await act('steady', bug);
        void Promise.reject(new Error('first'));
        await act('phoenix', 'loops').catch((error) => console.log(error.message));
        await act('spinner', 'loopsLater').catch(() => undefined);
        for (let gone = false; !gone; await new Promise((resolve) => setTimeout(resolve, 100)))
          await act('spinner', 'nothing').catch((error) => (gone = /NOT_EXIST/.test(error.message)));
        await act('steady', 'nothing');
        console.log('served');
        process.off('unhandledRejection', listener);
        void Promise.reject(new Error('second'));`);
      await project.until(() => program.end !== undefined, 'the end of the program');
      assert.equal(program.end, 1);
      assert.deepEqual(program.all(/^the program hears (.*)/gm), ['first']);
      for (const line of [
        /^served$/m,
        /^Error: second$/m,
        /steady: a promise of delivery 0 \(act\) threw: Error: ENOENT/,
        /steady: a promise of delivery 0 \(act\) threw: no/,
        /steady: a callback of delivery 0 \(act\) threw: Error: late/,
        /^request 0: the watchdog stopped delivery 0 \(act\)/m,
        /spinner is suspended: the watchdog stopped a callback of delivery 0 \(act\)/,
      ])
        assert.match(program.said, line);
    });
  }
});
