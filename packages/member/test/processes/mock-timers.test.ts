import { MemberProject } from '@coterie/test-support/members/member-program';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const LOAD = `
  const { join } = await import('@coterie/member');
  const { defineEngine } = await import('@coterie/sdk/define');`;
const CALL = `
  const tally = defineEngine({ name: 'tally', durable: false, tables: {}, commands: { add: () => 1 } });
  const [member] = await join.local(1, { engines: [tally] });
  console.log('result', await member.use(tally).add());`;

describe('a member under the mock timers of node:test', function () {
  this.timeout(180_000);
  let app: MemberProject;
  beforeEach(() => void (app = new MemberProject()));
  afterEach(() => app.remove());

  /** `app.start` would import Coterie before the first line of the program. */
  async function answers(code: string): Promise<void> {
    writeFileSync(join(app.folder, 'main.mjs'), `import { mock } from 'node:test'; ${code}`);
    await app.run(process.execPath, 'main.mjs').says(/^result 1$/m);
  }

  it('answers while the timers are mocked', () =>
    answers(`${LOAD} mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate'] }); ${CALL}`));

  it('answers after a reset of the timers that were mocked when Coterie loaded', () =>
    answers(`mock.timers.enable(); ${LOAD} mock.timers.reset(); ${CALL}`));
});
