/**
 * `npm run stryker -- [SOURCE [TEST...]]` runs mutation testing on all files of scripts/test/mutated.mjs, or on one
 * source file: see CONTRIBUTING.md.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { buildOnly, install, root } from '../build/ready.mjs';
import { MUTATED, packageOf, testsOf } from './mutated.mjs';
import { compiledOf, filesOf, projectOf } from './plan.mjs';

/**
 * npx fetches these, so that no other command installs them. Later versions of Stryker need Node.js 22, and its runner
 * does not load with mocha 12.
 */
const TOOLS = ['@stryker-mutator/core@~9.6.1', '@stryker-mutator/mocha-runner@~9.6.1', 'mocha@11'];
/** The percentage of a file's mutants that its tests have to kill. */
const MIN_SCORE = 90;
const FOLDER = join(root, 'build/stryker');

/**
 * The compiler puts its helpers for decorators and `using` in front of a file's imports. They are not our code, so
 * they are not mutated.
 *
 * @param {string} file a compiled file
 * @returns {string} the range of lines to mutate as a suffix for the file's name, which is empty for the whole file
 */
function ownLines(file) {
  const lines = readFileSync(file, 'utf8').split('\n');
  const first = lines.findIndex((line) => line.startsWith('import '));
  const hasHelpers = first > 0 && lines.slice(0, first).some((line) => line.startsWith('var __'));
  return hasHelpers ? `:${first + 1}-${lines.length}` : '';
}

/** @param {string} source @param {readonly string[]} tests @returns {boolean} whether the score suffices */
function mutate(source, tests) {
  const folder = packageOf(source);
  const built = source.replace(`${folder}/src/`, 'dist/').replace(/\.ts$/, '.js');
  const config = {
    testRunner: 'mocha',
    plugins: ['@stryker-mutator/mocha-runner'],
    // A mutant may allocate in an endless loop.
    testRunnerNodeArgs: ['--conditions=coterie-modules', '--max-old-space-size=1024'],
    mochaOptions: {
      'no-config': true,
      require: [join(import.meta.dirname, 'seed.mjs')],
      spec: tests.map((test) => join(root, compiledOf(test))),
    },
    mutate: [built + ownLines(join(root, folder, built))],
    mutator: { excludedMutations: ['StringLiteral'] },
    // In a copy of the package, imports by the name of a package would still lead to the original.
    inPlace: true,
    ignorePatterns: ['**', `!${built}`],
    disableTypeChecks: false,
    tempDirName: join(FOLDER, 'backup'),
    concurrency: Math.max(1, availableParallelism() - 1),
    timeoutFactor: 3,
    reporters: ['clear-text', 'progress-append-only'],
    clearTextReporter: { reportTests: false, logTests: false },
    thresholds: { high: MIN_SCORE, low: MIN_SCORE, break: MIN_SCORE },
  };
  const file = join(FOLDER, 'config.json');
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(file, JSON.stringify(config));
  console.log(`\n${source}`);
  const packages = TOOLS.map((tool) => `--package=${tool}`);
  const { status, signal } = spawnSync('npx', ['--yes', ...packages, 'stryker', 'run', file], {
    cwd: join(root, folder),
    stdio: 'inherit',
  });
  if (signal !== null) process.exit(1);
  return status === 0;
}

const [only, ...given] = process.argv.slice(2);
const runs = (only === undefined ? Object.keys(MUTATED) : [only]).map((source) => ({
  source,
  tests: filesOf(given.length > 0 ? given : testsOf(source)),
}));
const projects = new Set(runs.flatMap(({ tests }) => tests.map(projectOf)));
if (!(await install({ tools: true })) || !(await buildOnly(...projects))) process.exit(1);
const failed = runs.filter(({ source, tests }) => !mutate(source, tests));
for (const { source } of failed) console.log(`${source} has no score of ${MIN_SCORE} % or more.`);
process.exitCode = failed.length > 0 ? 1 : 0;
