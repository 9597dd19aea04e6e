import { Project } from './project.js';

/** Each thread that imports the module leaves a line, and a query thread is slow. */
const engineWith = (queries: string, inQueryThread = 'await setTimeout(1500)'): string => `
import { appendFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { defineEngine, table } from 'coterie';
if (process.argv[1].includes('query-main')) ${inQueryThread};
appendFileSync('imports', 'x');
export const notes = defineEngine({ name: 'notes', tables: { rows: table() }, commands: { put() {} }, ${queries} });`;

const READY = `
await member.ready;
const { readFileSync } = await import('node:fs');
const imports = () => readFileSync('imports').length;`;

describe('A member that is ready', function () {
  this.timeout(120_000);
  let project: Project;

  before(() => void (project = new Project()));
  after(() => project.remove());

  function run(engine: string, code: string): Promise<string> {
    project.write('imports', '');
    project.write('engines.mjs', engine);
    return project.member(READY + code);
  }

  it('has a thread for its first query', () =>
    run(
      engineWith('queries: { get: () => 1 }'),
      'assert.deepEqual([imports(), await member.use(engines.notes).get(), imports()], [3, 1, 3])',
    ));

  it('has none for an engine without short queries', () =>
    run(engineWith('queries: { sum: () => 1 }, queryTimeout: { sum: 9000 }'), 'assert.equal(imports(), 2)'));

  it('answers although the import hangs in that thread', () =>
    run(
      engineWith('queries: { get: () => 1 }', 'await setTimeout(600_000)'),
      'assert.equal(await member.use(engines.notes).withOptions({ timeout: 5000 }).get(), 1)',
    ));

  it('answers for all engines although one import ends their shared thread', () => {
    const modules = ['one', 'two', 'three'].map((name) => {
      const source = engineWith(
        'queries: { get: () => 1 }',
        name === 'two' ? "throw new Error('not here')" : '',
      );
      project.write(`${name}.mjs`, source.replaceAll('notes', name));
      return `export * from './${name}.mjs';`;
    });
    return run(
      modules.join(''),
      'for (const each of Object.values(engines)) assert.equal(await member.use(each).get(), 1)',
    );
  });

  it('answers although that thread cannot import the engine', () =>
    run(
      engineWith('queries: { get: () => 1 }', "throw new Error('not here')"),
      'assert.equal(await member.use(engines.notes).get(), 1)',
    ));
});
