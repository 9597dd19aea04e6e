import assert from 'node:assert/strict';
import { join } from 'node:path';
import {
  joining,
  KEY,
  type MemberProgram,
  MemberProject,
} from '@coterie/test-support/members/member-program';
import { releasedProject } from '@coterie/test-support/projects/released';
import { freePorts } from '../../dist/free-ports.js';

const OTHER_KEY = 'Zr7pW2nVx95LqsK0dEya';

/** Each line of input is a key to write, after which the program lists the table. */
const WORKER = `
import { createInterface } from 'node:readline';
console.log('joined');
createInterface(process.stdin).on('line', async (key) => {
  const table = await (await CheckpointsClient.connect(member)).open('orders');
  await table.set(key, new Uint8Array(1));
  const keys = [];
  for await (const [each] of table) keys.push(each);
  console.log('has', keys.sort().join(' '));
});`;

describe('processes of one host with the same cluster name', function () {
  this.timeout(180_000);
  let app: MemberProject;
  let production: { members: string[] };
  let staging: { members: string[]; key: string };
  beforeEach(async () => {
    app = new MemberProject();
    const [first, second] = await freePorts(2);
    production = { members: [`127.0.0.1:${first}`] };
    staging = { members: [`127.0.0.1:${second}`], key: OTHER_KEY };
  });
  afterEach(() => app.remove());

  function start(options: object, project: MemberProject = app): MemberProgram {
    const runDir = `COTERIE_RUN_DIR=${join(app.folder, 'run')}`;
    return project.start(joining({ folder: undefined, ...options }) + WORKER, (...command) => [
      'env',
      runDir,
      ...command,
    ]);
  }

  async function write(worker: MemberProgram, key: string): Promise<string | undefined> {
    await worker.says(/^joined/m);
    worker.child.stdin?.write(`${key}\n`);
    await worker.says(new RegExp(`^has .*${key}`, 'm'));
    return worker.all(/^has (.*)$/gm).at(-1);
  }

  async function stop(worker: MemberProgram): Promise<void> {
    worker.child.kill('SIGINT');
    await worker.ended();
  }

  async function assertRefused(worker: MemberProgram, message: RegExp): Promise<void> {
    await worker.says(/COTERIE_E_MEMBER_OPTIONS|^joined/m);
    assert.match(worker.said, message);
    assert.equal(await worker.ended(), 1);
  }

  it('keep their data apart if their ports differ, whichever of them restarts', async () => {
    const first = start({ ...production, folder: 'production' });
    assert.equal(await write(first, 'p1'), 'p1');
    assert.equal(await write(start({ ...staging, folder: 'staging' }), 's1'), 's1');
    await stop(first);
    // The folder that production has left is free, but the node of staging runs in another one.
    assert.equal(await write(start({ ...staging, folder: 'staging' }), 's2'), 's1 s2');
    assert.equal(await write(start({ ...production, folder: 'production' }), 'p2'), 'p1 p2');
  });

  it('run one node for each port if they all start at once', async () => {
    const workers = [production, staging, production, staging].map((each) => start({ ...each, key: KEY }));
    await Promise.all(workers.map((worker) => worker.says(/^joined/m)));
    const tables = [];
    for (const [index, worker] of workers.entries()) tables.push(await write(worker, `k${index}`));
    assert.deepEqual(tables, ['k0', 'k1', 'k0 k2', 'k1 k3']);
  });

  it('are refused if they have the same port but no key in common', async () => {
    const first = start(production);
    await write(first, 'a');
    for (const key of [OTHER_KEY, false])
      await assertRefused(start({ ...production, key }), /no key in common/);
    assert.equal(await write(first, 'b'), 'a b');
  });

  it('are refused if they name the same runDir for different ports', async () => {
    await write(start({ ...production, runDir: 'shared' }), 'a');
    await assertRefused(start({ ...staging, key: KEY, runDir: 'shared' }), /Give each its own "runDir"/);
  });

  it('share a node in each rollout of a key rotation', async () => {
    let old = start(production);
    for (const [index, keys] of [
      { key: KEY, secondaryKey: OTHER_KEY },
      { key: OTHER_KEY, secondaryKey: KEY },
      { key: OTHER_KEY },
    ].entries()) {
      await write(old, `old${index}`);
      const next = start({ ...production, ...keys });
      assert.match((await write(next, `new${index}`))!, new RegExp(`old${index}`));
      await stop(old);
      await next.says(/COTERIE_W_STATE_LOST/);
      old = next;
    }
  });

  /** Adds a member that is not on this host's list of addresses. */
  const longer = (): object => ({
    members: [...production.members, `127.0.0.2:${staging.members[0]!.split(':')[1]}`],
  });

  it('share a node while the list of members changes', async () => {
    await write(start(production), 'a');
    assert.equal(await write(start(longer()), 'b'), 'a b');
  });

  describe('and the previous release', () => {
    let packages: string;
    let released: MemberProject;
    before(async function () {
      this.timeout(900_000);
      packages = await releasedProject();
    });
    beforeEach(() => void (released = new MemberProject(packages)));
    afterEach(() => released.remove());

    it('share a node during a reload and its rollback, also if the list changes, but not with another port', async () => {
      const old = start(production, released);
      await write(old, 'a');
      const next = start(production);
      assert.equal(await write(next, 'b'), 'a b');
      const changed = start(longer());
      assert.equal(await write(changed, 'c'), 'a b c');
      assert.equal(await write(start(staging), 's'), 's');
      await stop(changed);
      await stop(old);
      await next.says(/COTERIE_W_STATE_LOST/);
      assert.equal(await write(next, 'd'), 'd');
      assert.equal(await write(start(production, released), 'e'), 'd e');
    });
  });
});
