import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KEY, type MemberProgram, MemberProject } from '@coterie/test-support/members/member-program';
import { freePorts } from '../../dist/free-ports.js';

const ENGINE = `
import { join } from '@coterie/member';
import { defineEngine } from '@coterie/sdk/define';
let hasNeighbour = false;
export const engine = defineEngine({
  name: 'jobs',
  tables: {},
  actions: {
    async joins(_, options) {
      const outcome = await join(options).then(({ nodeId }) => 'node ' + nodeId, ({ message }) => message);
      console.log('outcome', outcome);
    },
    forgets({ call }) { new Promise((resolve) => setTimeout(resolve, 50)).then(() => call('note')); },
    waits: () => new Promise(() => (hasNeighbour = true)),
    async aborts() {
      while (!hasNeighbour) await new Promise((resolve) => setTimeout(resolve, 10));
      process.kill(process.pid, 'SIGABRT');
    },
  },
  maxAttempts: { waits: 1, aborts: 1 },
  commands: { run: ({ after }, ...call) => after(0, ...call), note() {} },
});`;

describe('the process of an action', function () {
  this.timeout(180_000);
  let app: MemberProject;
  beforeEach(() => {
    app = new MemberProject();
    writeFileSync(join(app.folder, 'engine.mjs'), ENGINE);
  });
  afterEach(() => app.remove());

  async function optionsOf(size: number): Promise<object> {
    const members = (await freePorts(size)).map((port) => `127.0.0.1:${port}`);
    return { cluster: 'test', key: KEY, members, folder: false, settings: { totem: { token: 2000 } } };
  }

  /** Starts a replica, which schedules these jobs. */
  async function start(options: object, ...jobs: unknown[][]): Promise<MemberProgram> {
    const replica = app.start(`
      import { engine } from './engine.mjs';
      const member = await join({ ...${JSON.stringify(options)}, engines: [engine] });
      console.log('joined as', member.nodeId);
      for (const job of ${JSON.stringify(jobs)}) await member.use(engine).run(...job);
      setInterval(() => undefined, 1000);`);
    await replica.says(/^joined/m);
    return replica;
  }

  it('cannot start a node with join', async () => {
    const replica = await start(await optionsOf(1), ['joins', await optionsOf(1)]);
    await replica.says(/^outcome .*\n/m);
    assert.match(replica.said, /^outcome .*action.*"call" and "use"/m);
  });

  it('shares a running node with join, although another member of the host is vacant', async () => {
    const options = await optionsOf(3);
    const replicas = [await start(options), await start(options, ['joins', options])];
    const outcomes = (): string[] => replicas.flatMap((each) => each.all(/^outcome (.*)\n/gm));
    await app.until(() => outcomes().length > 0, 'the outcome');
    assert.deepEqual(outcomes(), ['node 1']);
  });

  it('leaves the member of a replica that has ended to the next replica', async () => {
    const options = { ...(await optionsOf(3)), runDir: 'run' };
    const replicas = [await start(options), await start(options)];
    replicas.push(await start(options, ['joins', options]));
    await app.until(() => replicas.some(({ said }) => /^outcome node/m.test(said)), 'the outcome');
    for (const replica of replicas.filter(({ said }) => !/^outcome/m.test(said))) {
      replica.child.kill('SIGKILL');
      await replica.ended();
      const next = await start(options);
      const [node] = replica.all(/^joined as (\d)/gm);
      assert.equal(
        Number(readFileSync(join(app.folder, 'run', node!, 'coteried.pid'), 'utf8')),
        next.child.pid,
      );
    }
  });

  it('names the action that has left work behind', async () => {
    const replica = await start(await optionsOf(1), ['forgets']);
    await replica.says(/after the end of its attempt.*\n/);
    assert.match(replica.said, /the action forgets has failed after the end .*Is an "await" missing\?/);
  });

  it('explains its crash to a job that may only have shared it', async () => {
    const replica = await start(await optionsOf(1), ['waits'], ['aborts']);
    await replica.says(/action waits \d+ failed.*\n/);
    assert.match(replica.said, /action waits .*SIGABRT.*heap.*another job/);
  });
});
