import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPorts, rotate } from '@coterie/test-support';
import { KEY, onPorts, type MemberProgram } from '@coterie/test-support/members/member-program';
import { Project } from './project.js';

const VOTERS = [3, 2, 1];
const CANARY = 4;

const engines = (durable: boolean): string => `
import { defineEngine, table } from 'coterie';
export const notes = defineEngine({
  name: 'notes',
  durable: ${durable},
  tables: { rows: table() },
  commands: { put: ({ rows }, key) => void rows.set(key, true) },
  queries: { keys: ({ rows }) => Array.from(rows.entries(), ([key]) => key).sort() },
});`;

const APP = `
import { join } from 'coterie';
import { notes } from './engines.mjs';
const { isNew, note, ...options } = JSON.parse(process.argv[2]);
const member = await join({ ...options, engines: isNew ? [notes] : [] });
setInterval(() => undefined, 1000);
await member.ready;
if (note) await member.use(notes).put(note);
console.log('ready with', isNew ? (await member.use(notes).keys()).join(' ') : '', 'end');`;

describe('A rollout after a canary without a vote has run a new engine', function () {
  this.timeout(240_000);
  let project: Project;
  let members: Record<number, object>;
  let hasFolders: boolean;
  const replicas = new Map<number, MemberProgram>();

  beforeEach(() => void (project = new Project()));
  afterEach(() => project.remove());

  function start(node: number, version: { isNew: boolean; note?: string }): MemberProgram {
    const folder = hasFolders ? `state-${node}` : false;
    const options = { cluster: 'test', key: KEY, members, node, folder, runDir: false, ...version };
    replicas.set(node, project.run(process.execPath, 'app.mjs', JSON.stringify(options)));
    return replicas.get(node)!;
  }

  async function notesOf(replica: MemberProgram): Promise<string> {
    await replica.says(/ready with .*end/);
    return replica.all(/ready with (.*) end/g)[0]!;
  }

  async function end(node: number, signal: NodeJS.Signals): Promise<void> {
    const replica = replicas.get(node)!;
    replica.child.kill(signal);
    // On release 0.1.5 the canary stays for the whole hand-over timeout.
    await project.until(() => replica.end !== undefined, `the end of replica ${node}`);
  }

  async function update(node: number): Promise<MemberProgram> {
    await end(node, 'SIGTERM');
    return start(node, { isNew: true, note: `voter${node}` });
  }

  async function runCanary(setup: { durable: boolean; folders: boolean; note?: string }): Promise<void> {
    project.write('engines.mjs', engines(setup.durable));
    project.write('app.mjs', APP);
    members = onPorts(await freeUdpPorts(CANARY));
    members[CANARY] = { ...members[CANARY], quorum_votes: 0 };
    hasFolders = setup.folders;
    await Promise.all(VOTERS.map((node) => notesOf(start(node, { isNew: false }))));
    await notesOf(start(CANARY, { isNew: true, ...(setup.note && { note: setup.note }) }));
  }

  for (const [what, signal, setup] of [
    ...rotate('the end of a canary', ['SIGTERM', 'SIGKILL'] as const).map(
      (signal) => ['has written to memory', signal, { durable: false, note: 'canary' }] as const,
    ),
    ['has written nothing durable', 'SIGTERM', { durable: true }],
  ] as const)
    it(`ends if the canary ${what}, and was deleted with ${signal}`, async () => {
      await runCanary({ ...setup, folders: true });
      await end(CANARY, signal);
      rmSync(join(project.folder, `state-${CANARY}`), { recursive: true });
      for (const node of VOTERS) await notesOf(await update(node));
      assert.equal(await notesOf(replicas.get(1)!), 'voter1 voter2 voter3');
    });

  it('waits for a canary that has stopped with a durable write', async () => {
    await runCanary({ durable: true, folders: true, note: 'canary' });
    await end(CANARY, 'SIGTERM');
    const voter = await update(3);
    await voter.says(/waits for node 4, which may have a state already/);
    start(CANARY, { isNew: true });
    assert.equal(await notesOf(voter), 'canary voter3');
  });

  it('waits for a canary that is silent, also without folders', async () => {
    await runCanary({ durable: false, folders: false, note: 'canary' });
    replicas.get(CANARY)!.child.kill('SIGSTOP');
    await replicas.get(1)!.says(/members lost without a clean shutdown: 4/);
    const voter = await update(3);
    await voter.says(/waits for node 4, which may have a state already/);
    replicas.get(CANARY)!.child.kill('SIGCONT');
    assert.equal(await notesOf(voter), 'canary voter3');
  });
});
