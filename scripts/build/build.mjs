/**
 * `npm run build` installs what is missing, and builds what has changed; `npm run build -- bench` also the benchmarks.
 */
import { ready } from './ready.mjs';

process.exitCode = (await ready(...process.argv.slice(2))) ? 0 : 1;
