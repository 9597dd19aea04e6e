import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describeWith } from '@coterie/test-support';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';
import { MemberProject, PATIENCE } from '@coterie/test-support/members/member-program';
import { releasedProject } from '@coterie/test-support/projects/released';

const SDK = '@coterie/sdk/define';

const engineSource = (sdk: string): string => `
import { threadId } from 'node:worker_threads';
import { defineEngine, table } from '${sdk}';
export { use } from '${sdk}';
const loop = () => { for (;;); };
export const engine = defineEngine({
  name: new URL(import.meta.url).search.slice(1),
  tables: { rows: table() },
  commands: { put: ({ rows }, value) => void rows.set('key', value) },
  queries: {
    get: ({ rows }) => rows.get('key'),
    report: ({ rows }) => rows.get('key'),
    thread: () => threadId,
    loop,
    hoard() { for (const all = []; ; ) all.push(new Array(10_000).fill(0.5)); },
  },
  queryTimeout: { report: 60_000, hoard: 60_000 },
});`;

const PRELUDE = `
import assert from 'node:assert/strict';
const start = async (engines) => (await join.local(1, { thread: 'worker', engines, log() {} }))[0];
const patient = (client) => client.withOptions({ timeout: ${PATIENCE} });
const burst = (ask) => Promise.all(Array.from({ length: 30 }, () => ask()));
const nodeThread = (client) => client.withOptions({ linearizable: true }).thread();
async function programThread(client) {
  while ((await client.thread()) === (await nodeThread(client))) await burst(client.get);
  return client.thread();
}`;

/** Runs a program to its end. @param sdks the SDK of each module of engines */
async function run(code: string, sdks: Record<string, string>, prefix: string[] = []): Promise<void> {
  const app = new MemberProject();
  try {
    for (const [name, sdk] of Object.entries(sdks))
      writeFileSync(join(app.folder, `${name}.mjs`), engineSource(sdk));
    const program = app.start(`${PRELUDE}${code};process.exit();`, (...command) => [...prefix, ...command]);
    await new Promise((resolve) => program.child.once('close', resolve));
    assert.equal(program.end, 0, program.said);
  } finally {
    await app.remove();
  }
}

describeWith([memoryCgroups], 'a member with 20 engines in a container of 256 MiB', function () {
  this.timeout(4 * PATIENCE);

  it('answers their queries and watches, also while one engine loops and exhausts its heap', async () => {
    await using cgroup = new MemoryCgroup(256);
    const code = `
      const engines = [];
      while (engines.length < 20) engines.push((await import('./own.mjs?engine-' + engines.length)).engine);
      const member = await start(engines);
      const [bad, ...others] = engines.map((engine) => patient(member.use(engine)));
      const watches = others.map((client) => client.get.watch()[Symbol.asyncIterator]());
      let writes = 0;
      const round = () => Promise.all(others.map(async (client, at) => {
        const value = ++writes;
        await client.put(value);
        assert.deepEqual([await client.get(), await client.report()], [value, value]);
        while ((await watches[at].next()).value !== value);
      }));
      await round();
      await programThread(others[0]);
      for (const [query, code] of [['loop', 'COTERIE_E_CALL_TIME_LIMIT'], ['hoard', 'COTERIE_E_CALL_FATAL']])
        for (let count = 0; count < 2; count++) {
          console.log(query);
          await Promise.all([assert.rejects(bad[query](), { code }), round()]);
        }
      await round()`;
    await run(code, { own: SDK }, cgroup.prefix);
  });
});

describe('the query threads of a program', function () {
  this.timeout(10 * PATIENCE);

  it('start when it is busy, and are shared by the engines of one member only', () =>
    run(
      `const engines = [(await import('./own.mjs?one')).engine, (await import('./own.mjs?two')).engine];
      const members = [await start(engines), await start(engines)];
      const [one, two, other] = members.flatMap((member) => engines.map((each) => patient(member.use(each))));
      await Promise.all([one.put(1), two.put(2), other.put(3)]);
      assert.equal(await one.thread(), await nodeThread(two));
      assert.equal(await programThread(one), await programThread(two));
      assert.notEqual(await programThread(other), await one.thread());
      const looping = assert.rejects(one.loop(), { code: 'COTERIE_E_CALL_TIME_LIMIT' });
      assert.deepEqual(await Promise.all([one.get(), two.get(), looping]), [1, 2, undefined]);
      await one.close();
      assert.equal(await two.get(), 2);
      await members[0].close();
      assert.equal(await other.get(), 3)`,
      { own: SDK },
    ));

  it('leave queries to the node if the engine or the client has the SDK of the last release', async () => {
    const release = await releasedProject();
    await run(
      `const copies = [await import('./own.mjs?current'), await import('./old.mjs?released')];
      const member = await start(copies.map(({ engine }) => engine));
      for (const { use } of copies)
        for (const { engine } of copies) {
          const client = patient(use(engine, member));
          await client.put(engine.name);
          const answers = [...(await burst(client.get)), await client.report()];
          assert.deepEqual(new Set(answers), new Set([engine.name]));
        }`,
      { own: SDK, old: pathToFileURL(createRequire(join(release, 'package.json')).resolve(SDK)).href },
    );
  });
});
