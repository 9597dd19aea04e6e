import { join } from 'node:path';
import { describeWith, freeTcpPort, prebuilds, program } from '@coterie/test-support';
import { Project } from './project.js';

const BUN = `@oven/bun-linux-${process.arch === 'x64' ? 'x64' : 'aarch64'}`;

/** An engine whose action stores the result of the function `work`, which `imports` has to define. */
const engineWith = (imports: string): string => `
import { defineEngine, table } from 'coterie';
${imports}
export const jobs = defineEngine({
  name: 'jobs',
  tables: { results: table() },
  internal: { done: ({ results }, key, result) => void results.set(key, result) },
  commands: { start: ({ after }, key) => void after(0, 'work', key) },
  actions: { work: async ({ call }, key) => call('done', key, { value: await work(), pid: process.pid }) },
  queries: {
    result: ({ results }, key) => results.get(key),
    report() {
      for (const end = performance.now() + 3000; performance.now() < end; );
      return 'complete';
    },
  },
  queryTimeout: { report: 60_000 },
});`;

const CLIENT = `
const jobs = member.use(engines.jobs).withOptions({ timeout: 60_000 });
async function act() {
  const key = crypto.randomUUID();
  await jobs.start(key);
  for await (const result of jobs.result.watch(key))
    if (result) {
      assert.notEqual(result.pid, process.pid, 'the action has run in the process of the ring');
      return result.value;
    }
}`;

const TELEMETRY = `
import { register } from 'node:module';
import { registerInstrumentations } from '@opentelemetry/instrumentation';
import { IORedisInstrumentation } from '@opentelemetry/instrumentation-ioredis';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
register('@opentelemetry/instrumentation/hook.mjs', import.meta.url);
globalThis.exporter = new InMemorySpanExporter();
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
registerInstrumentations({ instrumentations: [new IORedisInstrumentation()] });`;

describeWith([program('redis-server')], "A member under OpenTelemetry's import hook", function () {
  this.timeout(180_000);
  const runtime = [process.execPath, '--import', './telemetry.mjs'];
  let project: Project;

  before(async () => {
    project = new Project();
    const libraries = [
      'api@1.9',
      'instrumentation@0.223',
      'instrumentation-ioredis@0.71',
      'sdk-trace-node@2.12',
    ];
    await project.install(...libraries.map((name) => `@opentelemetry/${name}`));
    const port = await freeTcpPort();
    await project.run('redis-server', '--bind', '127.0.0.1', '--port', `${port}`).says(/Ready to accept/);
    project.write('telemetry.mjs', TELEMETRY);
    project.write(
      'engines.mjs',
      engineWith(`import { trace } from '@opentelemetry/api';
        import Redis from 'ioredis';
        const work = () => trace.getTracer('app').startActiveSpan('work', async () => {
          await new Redis(${port}, '127.0.0.1').incr('visits');
          return exporter.getFinishedSpans().map(({ name }) => name).join();
        });`),
    );
  });
  after(() => project.remove());

  it('gives a query its queryTimeout', () =>
    project.member(`${CLIENT} assert.equal(await jobs.report(), 'complete')`, runtime));

  it('gets the spans of ioredis in an action', () =>
    project.member(`${CLIENT} assert.match(await act(), /incr/)`, runtime));
});

describe('An action that uses require', function () {
  this.timeout(120_000);
  const REQUIRE =
    "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);";
  let project: Project;

  before(() => void (project = new Project()));
  after(() => project.remove());

  it('gets an edited JSON file after it has deleted the entry of require.cache', async () => {
    project.write('rates.json', '1');
    project.write(
      'engines.mjs',
      engineWith(`${REQUIRE}
        let rates = require('./rates.json');
        function work() {
          delete require.cache[require.resolve('./rates.json')];
          return (rates = require('./rates.json'));
        }`),
    );
    await project.member(`${CLIENT}
      assert.equal(await act(), 1);
      for (const rate of [2, 3]) {
        (await import('node:fs')).writeFileSync('rates.json', String(rate));
        assert.equal(await act(), rate);
      }`);
  });

  it('gets the exports that a hook in require.extensions has changed', async () => {
    project.write('greeting.js', "exports.default = 'hello';");
    project.write(
      'engines.mjs',
      engineWith(`${REQUIRE}
        const load = require.extensions['.js'];
        require.extensions['.js'] = (module, path) => {
          load(module, path);
          if (path.endsWith('greeting.js')) module.exports = module.exports.default;
        };
        const greeting = require('./greeting.js');
        const work = () => greeting;`),
    );
    await project.member(`${CLIENT} assert.equal(await act(), 'hello')`);
  });
});

describeWith([prebuilds], 'A member in Bun', function () {
  this.timeout(180_000);
  let project: Project;

  before(() => (project = new Project()).install(`${BUN}@1.5`));
  after(() => project.remove());

  it('runs actions in another process, and gives a query its queryTimeout', async () => {
    project.write('engines.mjs', engineWith('const work = () => typeof Bun;'));
    await project.member(
      `${CLIENT} assert.deepEqual([await act(), await jobs.report()], ['object', 'complete'])`,
      [join(project.folder, 'node_modules', BUN, 'bin/bun')],
    );
  });
});
