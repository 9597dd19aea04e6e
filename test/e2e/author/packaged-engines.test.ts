import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { AdminClient } from '@coterie/engine-admin/client';
import { type EngineDefinition, use } from '@coterie/sdk/define';
import { freeUdpPort, until } from '@coterie/test-support';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { joining, MemberProject, onPorts, PATIENCE } from '@coterie/test-support/members/member-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { cluster, engineConformance, pluginIn } from '@coterie/testkit';
import { writePlugin } from './small-plugins.js';

interface Shape {
  /** The name of the plugin. */
  readonly name: string;
  readonly engines: readonly string[];
  readonly hasService?: boolean;
  /** Whether the package has the manifest that `coterie generate manifest` wrote up to 0.1.8, without a schema. */
  readonly isOutdated?: boolean;
}

interface Client {
  readonly show: () => Promise<string | null>;
  readonly read: () => Promise<void>;
  readonly add: (key: string) => Promise<void>;
}

const SHAPES: readonly Shape[] = [
  { name: 'alone', engines: ['alone'] },
  { name: 'served', engines: ['served'], hasService: true },
  { name: 'pair', engines: ['pair', 'second'] },
  { name: 'suite', engines: ['left', 'right'], hasService: true },
  { name: 'old', engines: ['old'], hasService: true, isOutdated: true },
  { name: 'older', engines: ['one', 'two'], isOutdated: true },
];
const ENGINES = SHAPES.flatMap(({ engines }) => engines);
const numberOf = (engine: string): number => 2100 + ENGINES.indexOf(engine);
const settingsOf = (engine: string) => ({ limit: numberOf(engine), password: `hunter-${engine}` });
const SETTINGS = Object.fromEntries(ENGINES.map((engine) => [engine, settingsOf(engine)]));
/** The capitals prove that an action of the engine has got the password, and are not redacted. */
const answerOf = (engine: string): string => `${numberOf(engine)} HUNTER-${engine.toUpperCase()}`;

function codeOf({ name, engines, hasService }: Shape): string {
  const definitions = engines.map(
    (engine) => `export const ${engine} = define.defineEngine({
      name: '${engine}', service: ${numberOf(engine)}, tables: { rows: define.table() },
      settings: { limit: 1, password: '' }, secrets: ['password'], ${hasService ? 'inject: { tax: Tax },' : ''}
      commands: { add: ({ rows }, key) => void rows.set(key, 1), read: ({ after }) => void after(0, 'login') },
      actions: { login: ({ settings, call }) => call('store', settings.password.toUpperCase()) },
      internal: { store: ({ rows }, capitals) => void rows.set('password', capitals) },
      queries: { show: ({ settings, rows }) => rows.has('password') ? settings.limit + ' ' + rows.get('password') : null },
    });`,
  );
  const provides = hasService ? 'provides: [sdk.provide(Tax, { useValue: { percent: 20 } })]' : '';
  const parts = `sdk.definePlugin({ engines: [${engines.map((each) => `${each}.engine`).join()}], ${provides} })`;
  return `const Tax = sdk.token('${name}/Tax');
    ${definitions.join('\n')}
    export const plugin = ${engines.length > 1 || hasService ? parts : name};`;
}

const commandOf = (engine: string): string => `
  import { DaemonCommand } from '@coterie/cli-kit';
  import { use } from '@coterie/sdk/define';
  import { ${engine} } from '../../plugin.js';
  export default class Show extends DaemonCommand {
    async run() {
      const { flags } = await this.parse(Show);
      const client = await use(${engine}, { runDir: this.runDir(flags) });
      this.log(await client.show());
      await client[Symbol.asyncDispose]();
    }
  }`;

describe('An engine with settings and a secret, however it is packaged', function () {
  this.timeout(3 * PATIENCE);
  let workshop: Workshop;
  const folderOf = ({ name }: Shape): string => join(workshop.folder, name);
  const exportsOf = (shape: Shape): Promise<Record<string, EngineDefinition>> =>
    import(pathToFileURL(join(folderOf(shape), 'plugin.js')).href);

  before(() => {
    workshop = new Workshop();
    for (const shape of SHAPES) {
      const { name, engines, isOutdated } = shape;
      const services = engines.map((each) => ({
        name: each,
        number: numberOf(each),
        wire: { min: 1, max: 1 },
      }));
      const manifest = { kind: 'engine', commands: './commands', ...(isOutdated && { services }) };
      const folder = writePlugin(workshop.folder, { name, code: codeOf(shape), manifest });
      mkdirSync(join(folder, 'commands', name), { recursive: true });
      writeFileSync(join(folder, 'commands', name, 'show.js'), commandOf(engines[0]!));
      const file = join(folder, 'package.json');
      const json = JSON.parse(readFileSync(file, 'utf8')) as object;
      const files = ['plugin.js', 'config.schema.json', 'commands'];
      writeFileSync(file, JSON.stringify({ ...json, files, main: 'plugin.js' }));
      if (!isOutdated) workshop.run(folder, 'coterie', 'generate', 'manifest');
    }
  });
  after(() => workshop.remove());

  function assertHidden(tree: string): void {
    assert.doesNotMatch(tree, /hunter-/);
    for (const engine of ENGINES) assert.match(tree, new RegExp(`limit.*${numberOf(engine)}`));
  }

  function assertWarnsOfOutdated(log: string): void {
    const warnings = log.split('\n').filter((line) => line.includes('coterie generate manifest'));
    const named = SHAPES.filter(({ name }) =>
      warnings.some((line) => new RegExp(`\\b${name}\\b`).test(line)),
    );
    assert.deepEqual(
      named,
      SHAPES.filter(({ isOutdated }) => isOutdated),
      log,
    );
    assert.doesNotMatch(log, /hunter-/);
  }

  it('gets them in a daemon, which hides the secret and warns of an outdated package', async () => {
    const daemon = new DaemonFolder(join(workshop.folder, 'daemon'));
    for (const shape of SHAPES) daemon.install(folderOf(shape));
    const sections = ENGINES.map(
      (each) => `${each} {\nlimit: ${numberOf(each)}\npassword: hunter-${each}\n}`,
    );
    // The secret of an outdated package also stays hidden in the section of its plugin.
    sections.push('older {\npassword: hunter-misplaced\n}');
    const ring = await startRing({
      nodes: 1,
      project: () => daemon.folder,
      sections: () => sections.join('\n'),
    });
    try {
      const coterie = (...args: string[]): string =>
        workshop.run(daemon.folder, 'coterie', ...args, '--run-dir', ring.node(1).runDir);
      async function shows(engine: string, expected: string): Promise<void> {
        const definition = (await exportsOf(SHAPES.find(({ engines }) => engines.includes(engine))!))[
          engine
        ]!;
        await using client = use(definition, { runDir: ring.node(1).runDir });
        const { read, show } = client as unknown as Client;
        await read();
        await until(async () => (await show()) === expected, expected, PATIENCE);
      }
      assertHidden(coterie('db', 'tree'));
      for (const engine of ENGINES) await shows(engine, answerOf(engine));
      for (const { name, engines } of SHAPES)
        assert.equal(coterie(name, 'show').trim(), answerOf(engines[0]!));
      assertWarnsOfOutdated(ring.node(1).log());

      await using admin = await AdminClient.connect({ runDir: ring.node(1).runDir });
      const { path, text } = await admin.read();
      writeFileSync(path, text.replaceAll('limit: 2', 'limit: 3'));
      process.kill(ring.node(1).pid, 'SIGHUP');
      for (const engine of ENGINES) await shows(engine, answerOf(engine).replace('2', '3'));
      assert.doesNotMatch(coterie('db', 'tree'), /hunter-/);

      const check = (): string =>
        workshop.run(daemon.folder, 'coterie', 'config', 'check', path, '--node', '1');
      assert.doesNotMatch(check(), /hunter-/);
      writeFileSync(path, text.replace(`limit: ${numberOf('two')}`, 'limit: many'));
      assert.throws(check, /limit.*(many|number)/);
    } finally {
      await ring.dispose(false);
    }
  });

  for (const [form, thread] of [
    ['packages', 'worker'],
    ['plugins', 'worker'],
    ['plugins', 'program'],
    ['URLs', 'worker'],
  ] as const)
    it(`gets them in a member that lists ${form}, with the thread ${thread}`, async () => {
      const project = new MemberProject();
      try {
        const installed = new DaemonFolder(join(project.folder, 'app'));
        for (const shape of SHAPES) installed.install(folderOf(shape));
        const listed = SHAPES.map(
          ({ name }) =>
            ({
              packages: `'${name}'`,
              plugins: `${name}Plugin`,
              URLs: `new URL(import.meta.resolve('${name}'))`,
            })[form],
        );
        const options = { members: onPorts([await freeUdpPort()]), settings: SETTINGS, thread };
        writeFileSync(
          join(installed.folder, 'main.mjs'),
          `import { join } from '@coterie/member';
          ${SHAPES.map(({ name, engines }) => `import { plugin as ${name}Plugin, ${engines.join()} } from '${name}';`).join('\n')}
          ${joining(options).replace('({', `({ engines: [${listed.join()}], `)}
          for (const engine of [${ENGINES.join()}]) {
            const client = member.use(engine);
            await client.read();
            while ((await client.show()) === null) await new Promise((resolve) => setTimeout(resolve, 50));
            console.log('shows', await client.show());
          }
          console.log('done');
          setInterval(() => undefined, 1000);`,
        );
        const program = project.run('env', '-C', installed.folder, process.execPath, 'main.mjs');
        await project.until(() => /^done/m.test(program.said) || program.end !== undefined, 'the answers');
        assert.deepEqual(program.all(/^shows (.*)$/gm), ENGINES.map(answerOf), program.said);
        assertHidden((await project.coterie('db', 'tree')).said);
        if (form === 'packages') assertWarnsOfOutdated(program.said);
      } finally {
        await project.remove();
      }
    });

  it("still reads its plugin's section if the author's schema has described its settings there", async () => {
    const code = `export const inner = define.defineEngine({
        name: 'inner', service: 2200, durable: false, tables: {}, commands: {}, settings: { limit: 1 }, queries: { show: ({ settings }) => settings.limit },
      });
      export const plugin = sdk.definePlugin({ engines: [inner.engine] });`;
    const schema = {
      type: 'object',
      properties: { limit: { type: 'integer' } },
      additionalProperties: false,
    };
    const services = [{ name: 'inner', number: 2200, wire: { min: 1, max: 1 } }];
    const folder = writePlugin(workshop.folder, {
      name: 'outer',
      code,
      schema,
      manifest: { kind: 'engine', services },
    });
    const { inner } = (await import(pathToFileURL(join(folder, 'plugin.js')).href)) as {
      inner: EngineDefinition;
    };
    async function limitWith(config: Record<string, { limit: number }>): Promise<number> {
      const simulated = cluster({ nodes: 1, plugins: [await pluginIn(folder)], config });
      simulated.start();
      await simulated.settled();
      return (simulated.use(inner, 1) as unknown as { show(): Promise<number> }).show();
    }
    assert.equal(await limitWith({ outer: { limit: 5 } }), 5);
    workshop.run(folder, 'coterie', 'generate', 'manifest');
    assert.equal(await limitWith({ outer: { limit: 5 } }), 5);
    assert.equal(await limitWith({ outer: { limit: 5 }, inner: { limit: 7 } }), 7);
  });

  for (const shape of SHAPES)
    it(`gets them in the testkit, and passes the conformance suite, in the package "${shape.name}"`, async () => {
      const folder = folderOf(shape);
      const exported = await exportsOf(shape);
      const config = Object.fromEntries(shape.engines.map((engine) => [engine, settingsOf(engine)]));
      const simulated = cluster({ nodes: 1, plugins: [await pluginIn(folder)], config });
      simulated.start();
      await simulated.settled();
      for (const engine of shape.engines) {
        // A simulated cluster runs only the fakes of actions.
        simulated.actions.fake(exported[engine]!, {
          login: ({ settings, call }) =>
            call('store', (settings as { password: string }).password.toUpperCase()),
        });
        const client = simulated.use(exported[engine]!, 1) as unknown as Client;
        await client.read();
        await simulated.run(1000);
        assert.equal(await client.show(), answerOf(engine));
      }
      const last = shape.engines.at(-1)!;
      const demands = engineConformance({
        definition: exported[last]!,
        folder,
        settings: settingsOf(last),
        change: (client, n) => (client as unknown as Client).add(`key ${n}`),
      });
      // The whole suite takes ten seconds, so the other packages run only the test that installs a release of its own.
      const chosen = demands.filter(({ title }) => shape.name === 'suite' || title.startsWith('rolls out'));
      assert.ok(chosen.length > 0);
      for (const { run } of chosen) await run();
    });
});
