import assert from 'node:assert/strict';
import { Project } from './project.js';

/** Each has a client `client`, and writes with it without a pause. */
const WRITERS = {
  'a table': [
    `await (await CheckpointsClient.connect()).open('jobs')`,
    `client.set('last', Buffer.from('job'))`,
  ],
  'the database': [`await ConfdbClient.connect()`, `client.set('cluster.last', value.string('job'))`],
};

describe('a leader that writes', function () {
  this.timeout(180_000);
  let project: Project;

  before(() => void (project = new Project()));
  after(() => project.remove());

  it('stands again after a stop and after a kill of its daemon', async () => {
    let daemon = await project.daemon();
    const leaders = Object.entries(WRITERS).map(([name, [client, write]]) =>
      project.start(`
        import { value } from '@coterie/sdk';
        const client = ${client};
        await (await LocksClient.connect()).lead('${name}', async (signal) => {
          await ${write};
          console.log('leads');
          while (!signal.aborted) await ${write};
        });`),
    );
    const term = async (count: number): Promise<void> => {
      await project.until(
        () => leaders.every((each) => each.end !== undefined || each.all(/^(leads)$/gm).length === count),
        `term ${count}`,
      );
      for (const { end, said } of leaders) assert.equal(end, undefined, said);
    };
    await term(1);
    for (const [i, signal] of (['SIGTERM', 'SIGKILL'] as const).entries()) {
      daemon.child.kill(signal);
      await daemon.ended();
      daemon = await project.daemon();
      await term(i + 2);
    }
  });
});
