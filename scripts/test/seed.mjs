/**
 * Gives every property test of `npm test` the same cases in each run. mocha by itself, or `COTERIE_SEED`, tries others.
 */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.COTERIE_SEED ?? 1) });
