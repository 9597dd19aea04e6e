/**
 * `npm run stryker -- [SOURCE [TEST...]] [--record]` runs mutation testing on all files of scripts/test/mutated.mjs, or on one
 * source file: see docs/internals/verification.md.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildOnly, install, root } from '../build/ready.mjs';
import { linesOfDeclarations } from './declarations.mjs';
import { MUTATED, packageOf, partsOf, testsOf } from './mutated.mjs';
import { complaintOf, recordScore, SCORES, scoreOf } from './mutation-scores.mjs';
import { compiledOf, filesOf, projectOf } from './plan.mjs';
import { recorded } from './verdict.mjs';

/**
 * npx fetches these, so that no other command installs them. Later versions of Stryker need Node.js 22, and its runner
 * does not load with mocha 12.
 */
const TOOLS = ['@stryker-mutator/core@~9.6.1', '@stryker-mutator/mocha-runner@~9.6.1', 'mocha@11'];
const FOLDER = join(root, 'build/stryker');
const REPORT = join(FOLDER, 'report.json');

/**
 * Selects the lines of a compiled file that are our own code. The compiler puts its helpers in front of the imports,
 * and adds the types of the parameters to each list of decorators.
 *
 * @param {string} folder the package @param {string} built the file, relative to the package
 * @param {readonly string[]} names if there are any, only their declarations are selected
 * @returns {string[]} ranges of lines, in the format of Stryker's option `mutate`
 */
function ownLines(folder, built, names) {
  const code = readFileSync(join(root, folder, built), 'utf8');
  if (names.length > 0)
    return linesOfDeclarations(built, code, names).map(([first, last]) => `${built}:${first}-${last}`);
  const lines = code.split('\n');
  if (!lines.some((line) => line.startsWith('var __'))) return [built];
  const ranges = [];
  let first = lines.findIndex((line) => line.startsWith('import ')) + 1 || 1;
  for (const [index, line] of lines.entries()) {
    if (!line.includes('__metadata("design:paramtypes"')) continue;
    ranges.push(`${built}:${first}-${index}`);
    first = index + 2;
  }
  return [...ranges, `${built}:${first}-${lines.length}`];
}

/** @param {string} folder the package @param {readonly string[]} spec the compiled test files @returns {boolean} */
function passesTwice(folder, spec) {
  const args = ['--conditions=coterie-modules', join(import.meta.dirname, 'rerun.mjs'), ...spec];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: join(root, folder),
    encoding: 'utf8',
  });
  if (status !== 0)
    console.log(
      `${stdout}${stderr}The tests must pass twice in one process, or they would seem to kill every mutant.`,
    );
  return status === 0;
}

/** @param {string} source @param {readonly string[]} tests @returns {number | undefined} the score, if there is one */
function mutate(source, tests) {
  const folder = packageOf(source);
  const { file: path, names } = partsOf(source);
  const built = path.replace(`${folder}/src/`, 'dist/').replace(/\.ts$/, '.js');
  const spec = tests.map((test) => join(root, compiledOf(test)));
  console.log(`\n${source}`);
  if (!passesTwice(folder, spec)) return undefined;
  const config = {
    testRunner: 'mocha',
    plugins: ['@stryker-mutator/mocha-runner'],
    // A mutant may allocate in an endless loop.
    testRunnerNodeArgs: ['--conditions=coterie-modules', '--max-old-space-size=1024'],
    mochaOptions: {
      'no-config': true,
      require: [join(import.meta.dirname, 'seed.mjs')],
      spec,
    },
    mutate: ownLines(folder, built, names),
    mutator: { excludedMutations: ['StringLiteral'] },
    // In a copy of the package, imports by the name of a package would still lead to the original.
    inPlace: true,
    ignorePatterns: ['**', `!${built}`],
    disableTypeChecks: false,
    tempDirName: join(FOLDER, 'backup'),
    concurrency: Math.max(1, availableParallelism() - 1),
    timeoutFactor: 3,
    reporters: ['clear-text', 'progress-append-only', 'json'],
    jsonReporter: { fileName: REPORT },
    clearTextReporter: { reportTests: false, logTests: false },
  };
  const file = join(FOLDER, 'config.json');
  mkdirSync(FOLDER, { recursive: true });
  rmSync(REPORT, { force: true });
  writeFileSync(file, JSON.stringify(config));
  const packages = TOOLS.map((tool) => `--package=${tool}`);
  const { status, signal } = spawnSync('npx', ['--yes', ...packages, 'stryker', 'run', file], {
    cwd: join(root, folder),
    stdio: 'inherit',
  });
  if (signal !== null) process.exit(1);
  return status === 0 ? scoreOf(recorded(REPORT)) : undefined;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { record: { type: 'boolean' } },
});
const [only, ...given] = positionals;
const listed = Object.keys(MUTATED).filter((source) =>
  [undefined, source, partsOf(source).file].includes(only),
);
if (values.record && (listed.length === 0 || given.length > 0)) {
  console.error('--record takes only entries of scripts/test/mutated.mjs, with their listed tests.');
  process.exit(1);
}
const runs = (listed.length > 0 ? listed : [only]).map((source) => ({
  source,
  tests: filesOf(given.length > 0 ? given : testsOf(source)),
}));
const projects = new Set(runs.flatMap(({ tests }) => tests.map(projectOf)));
if (!(await install({ tools: true })) || !(await buildOnly(...projects))) process.exit(1);
const complaints = runs.flatMap(({ source, tests }) => {
  const score = mutate(source, tests);
  const complaint = complaintOf(source, score, recorded(SCORES));
  // A whole run takes hours, so each score is saved at once.
  if (values.record && score !== undefined) recordScore(SCORES, source, score, Object.keys(MUTATED));
  return complaint ?? [];
});
for (const complaint of complaints) console.log(complaint);
process.exitCode = complaints.length > 0 ? 1 : 0;
