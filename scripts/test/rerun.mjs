/**
 * Runs the given compiled test files twice in one process, as Stryker does for its mutants. A test that passes only in
 * the first run would seem to kill every mutant that it reaches.
 */
import Mocha from 'mocha';
import './seed.mjs';

const mocha = new Mocha({ reporter: 'dot', timeout: 0 });
mocha.files = process.argv.slice(2);
mocha.cleanReferencesAfterRun(false);
await mocha.loadFilesAsync();
const run = () => new Promise((resolve) => mocha.run(resolve));
process.exit((await run()) || (await run()) ? 1 : 0);
