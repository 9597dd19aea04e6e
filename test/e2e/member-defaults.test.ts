import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPorts, temporaryFolder } from '@coterie/test-support';
import {
  KEY,
  MemberProject,
  onPorts,
  type MemberProgram,
} from '@coterie/test-support/members/member-program';
import { releasedProject } from '@coterie/test-support/projects/released';

const ENGINES = `
import { defineEngine, table } from '@coterie/sdk/define';
const spec = {
  tables: { rows: table() },
  internal: { ring: ({ rows }, key) => void rows.set(key, true) },
  commands: {
    put: ({ rows }, key) => void rows.set(key, true),
    later: ({ after }, key) => void after(3000, 'ring', key),
  },
  queries: { keys: ({ rows }) => [...rows.keys()] },
};
export const notes = defineEngine({ name: 'notes', ...spec });
export const scratch = defineEngine({ name: 'scratch', durable: false, ...spec });`;

/** Runs the requests on its standard input. A write adds a row and a session. */
const REQUESTS = `
const [client, sessions] = [member.use(notes), new SessionStore(member)];
const requests = {
  write: async (key) => void (await Promise.all([client.put(key), sessions.set(key, { cookie: {}, key })])),
  later: (key) => client.later(key),
  read: async () => ({
    rows: await client.keys(),
    sessions: Object.values(await sessions.all()).map(({ key }) => key).sort(),
  }),
};
await member.ready;
console.log('ready');
for await (const line of createInterface(process.stdin)) {
  const [id, name, key] = JSON.parse(line);
  console.log('answer', id, JSON.stringify((await requests[name](key)) ?? null));
}`;
const IMPORTS = `
import { createInterface } from 'node:readline';
import { web } from '@coterie/web';
import { SessionStore } from '@coterie/web/session';
import { notes, scratch } from './engines.mjs';`;

interface Contents {
  readonly rows: readonly string[];
  readonly sessions: readonly string[];
}

describe('A member with default settings', function () {
  this.timeout(600_000);
  let app: MemberProject;
  let data: string;
  let requests = 0;

  function projectOf(checkout?: string): MemberProject {
    const project = new MemberProject(checkout);
    writeFileSync(join(project.folder, 'engines.mjs'), ENGINES);
    return project;
  }

  beforeEach(() => {
    app = projectOf();
    data = temporaryFolder('coterie-defaults-');
  });
  afterEach(async () => {
    await app.remove();
    rmSync(data, { recursive: true, force: true });
  });

  const alone = async (more: object = {}): Promise<object> => ({
    members: onPorts(await freeUdpPorts(1)),
    ...more,
  });

  function launch(options: object, engines: string, code: string, project = app): MemberProgram {
    const all = JSON.stringify({ cluster: 'test', key: KEY, ...options });
    return project.start(`${IMPORTS}\nconst member = await join({ ...${all}, engines: ${engines} });${code}`);
  }

  const start = (options: object, project = app): MemberProgram =>
    launch(options, '[notes, web]', REQUESTS, project);

  async function ask(replica: MemberProgram, name: string, key?: string): Promise<unknown> {
    const id = ++requests;
    await replica.says(/^ready$/m);
    replica.child.stdin!.write(`${JSON.stringify([id, name, key])}\n`);
    const answer = new RegExp(`^answer ${id} (.*)\n`, 'm');
    await replica.says(answer);
    return JSON.parse(answer.exec(replica.said)![1]!);
  }

  const read = (replica: MemberProgram) => ask(replica, 'read') as Promise<Contents>;

  async function stop(...replicas: MemberProgram[]): Promise<void> {
    for (const { child } of replicas) child.kill('SIGTERM');
    await app.until(() => replicas.every(({ end }) => end !== undefined), 'the end of the replicas');
  }

  async function outcomeOf(options: object, engines = '[]'): Promise<string> {
    const program = launch(options, engines, `console.log('joined'); await member.close();`);
    await program.ended();
    return program.said;
  }

  it('keeps a row, a timer and a session across an orderly restart', async () => {
    const options = await alone({ folder: data });
    const first = start(options);
    await ask(first, 'write', 'a');
    await ask(first, 'later', 'timer');
    await stop(first);
    const second = start(options);
    let found = await read(second);
    while (found.rows.length === 1) found = await read(second);
    assert.deepEqual(found, { rows: ['a', 'timer'], sessions: ['a'] });
    assert.doesNotMatch(first.said + second.said, /COTERIE_/);
  });

  it('works in memory with "folder: false"', async () => {
    const replica = start(await alone({ folder: false }));
    await ask(replica, 'write', 'a');
    assert.deepEqual(await read(replica), { rows: ['a'], sessions: ['a'] });
    assert.doesNotMatch(replica.said, /COTERIE_/);
  });

  it('keeps only the engines in system.memory_engines in memory, and a backup names them', async () => {
    const settings = { system: { memory_engines: 'web note' } };
    const options = await alone({ folder: join(data, 'state'), settings });
    const first = launch(options, '[notes, web, scratch]', REQUESTS);
    await ask(first, 'write', 'a');
    const backup = await app.coterie('backup', join(data, 'backup'));
    assert.equal(backup.end, 0, backup.said);
    assert.match(backup.said, /omits the engines that are not durable on this node: scratch, web\.$/m);
    await stop(first);
    assert.deepEqual(await read(launch(options, '[notes, web, scratch]', REQUESTS)), {
      rows: ['a'],
      sessions: [],
    });
  });

  it('demands a choice of folder for a durable engine, however it is listed, and for no other', async () => {
    const demand = /needs the option "folder" for the data of (.*?)\. .*"folder: false"/;
    const listed = `[new URL('engines.mjs', import.meta.url), '@coterie/web']`;
    assert.equal(demand.exec(await outcomeOf(await alone(), '[notes, scratch]'))?.[1], 'notes');
    const named = demand.exec(await outcomeOf(await alone(), listed))?.[1];
    assert.deepEqual(named?.split(', ').sort(), ['notes', 'web']);
    assert.equal(await outcomeOf(await alone(), '[scratch]'), 'joined\n');
  });

  it('demands "folder: false" for a durable engine with discover, and suggests no path', async () => {
    const [port] = await freeUdpPorts(2);
    const options = { cluster: 'test', key: KEY, port, discover: { name: 'localhost', size: 1 } };
    assert.match(
      await outcomeOf(options, '[notes, scratch]'),
      /^(?!.*path).*cannot store the data of notes\. .*"folder: false"/m,
    );
    assert.match(await outcomeOf({ ...options, folder: false }, '[notes]'), /^joined$/m);
    assert.match(await outcomeOf(options, '[scratch]'), /^joined$/m);
  });

  it('stores a new checkpoint table if it has a folder, unless the program has chosen memory', async () => {
    const run = async (options: object, code: string, project = app): Promise<string> => {
      const opening = `const client = await CheckpointsClient.connect(member); const one = new Uint8Array(1);`;
      const program = launch(options, '[]', `${opening} ${code}; await member.close();`, project);
      assert.equal(await program.ended(), 0, program.said);
      return program.said;
    };
    const write = `for (const [name, durable] of [['plain'], ['memory', false], ['memory']])
      await (await client.open(name, durable === undefined ? {} : { durable })).set(name, one)`;
    const read = `for (const name of ['plain', 'memory']) console.log(name, await (await client.open(name)).get(name) !== undefined)`;
    const options = await alone({ folder: data });
    await run(options, write);
    assert.match(await run(options, read), /^plain true\nmemory false$/m);
    assert.match(
      await run(await alone({ folder: false }), `${write}; ${read}`),
      /^plain true\nmemory true$/m,
    );
  });

  it('needs no choice of folder with join.local', async () => {
    const program = app.start(`${IMPORTS}
      const [member] = await join.local(1, { engines: [notes, web] });
      await member.use(notes).put('a');
      console.log('rows', ...(await member.use(notes).keys()));
      await member.close();`);
    await program.says(/^rows a$/m);
  });

  it('refuses an engine with a state, and says how to convert it', async () => {
    const source = `import { defineEngine } from '@coterie/sdk/define';
      export const tally = defineEngine({ name: 'tally', durable: true, state: () => ({}), commands: { f() {} } });`;
    writeFileSync(join(app.folder, 'tally.mjs'), source);
    const said = await outcomeOf(await alone({ folder: data }), `[(await import('./tally.mjs')).tally]`);
    assert.match(said, /tally is defined with a "state".*"upgrade\.from"/);
    assert.doesNotMatch(said, /^joined/m);
  });

  it('refuses a missing key, unless all members are on loopback', async () => {
    const [port] = await freeUdpPorts(1);
    const said = await outcomeOf({ members: [`127.0.0.1:${port}`, 'shop-1.test'], node: 0, key: undefined });
    assert.match(said, /there is no key.*needs a stop of all members.*"key: false"/);
    assert.doesNotMatch(said, /^joined/m);
    assert.equal(await outcomeOf(await alone({ key: undefined })), 'joined\n');
  });

  it('refuses an unknown option', async () => {
    assert.match(await outcomeOf(await alone({ foldr: data })), /join has no option "foldr"/);
  });

  it('is named by the status if it is a voter without a folder, while another voter has one', async () => {
    const members = onPorts(await freeUdpPorts(2));
    const runDir = join(data, 'run');
    const first = start({ members, node: 1, folder: join(data, '1'), runDir });
    const second = start({ members, node: 2, folder: false });
    await ask(second, 'write', 'a');
    assert.deepEqual(await read(first), { rows: ['a'], sessions: ['a'] });
    const status = async (): Promise<string> =>
      (await app.coterie('status', '--run-dir', runDir)).said.replaceAll(/\s+/g, ' ');
    let shown = await status();
    for (let tries = 0; tries < 10 && !/notes keeps/.test(shown); tries++) shown = await status();
    assert.match(shown, /notes keeps its data only in memory on node 2.*Pass a "folder" to join on node 2/);
    assert.doesNotMatch(shown, /Finish the rollout/);
  });

  it('loses no row or session in a roll from the previous release, and in a rollback to it', async () => {
    const old = projectOf(await releasedProject());
    try {
      const members = onPorts(await freeUdpPorts(3));
      const nodes = [1, 2, 3];
      const folderOf = (node: number): string => join(data, `${node}`);
      const startNode = (node: number, project: MemberProject): MemberProgram =>
        start({ members, node, folder: folderOf(node), runDir: false }, project);
      const replicas = nodes.map((node) => startNode(node, old));
      const written: string[] = [];
      const writeEverywhere = async (): Promise<void> => {
        for (const replica of replicas) {
          written.push(`key${100 + written.length}`);
          await ask(replica, 'write', written.at(-1));
        }
        for (const replica of replicas)
          assert.deepEqual(await read(replica), { rows: written, sessions: written });
      };
      const roll = async (project: MemberProject): Promise<void> => {
        for (const node of nodes) {
          await stop(replicas[node - 1]!);
          replicas[node - 1] = startNode(node, project);
          await replicas[node - 1]!.says(/^ready$/m);
          await writeEverywhere();
        }
      };
      await writeEverywhere();
      await roll(app);

      for (const { child } of replicas) child.kill('SIGKILL');
      for (const replica of replicas) await replica.ended();
      for (const node of nodes) replicas[node - 1] = startNode(node, app);
      await writeEverywhere();

      await roll(old);
    } finally {
      await old.remove();
    }
  });
});
