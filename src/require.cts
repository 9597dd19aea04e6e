// oxlint-disable-next-line typescript/no-require-imports -- a CommonJS module has no other import
import vm = require('node:vm');
// oxlint-disable-next-line typescript/no-require-imports -- as above
import bridgeRealms = require('./jest-realm.cjs');

/**
 * Loads an entry point with the `require` of Node.js, if Jest's own has failed because it takes no ES modules.
 * scripts/build/commonjs.mjs writes the callers.
 */
export = function requireOutsideJest(error: NodeJS.ErrnoException, from: string, path: string): unknown {
  if (!process.env['JEST_WORKER_ID'] || (error.code !== 'ERR_REQUIRE_ESM' && error.name !== 'SyntaxError'))
    throw error;
  // The `process` of a test is a copy, whose `createRequire` in Jest 30 is Jest's own.
  const outer = vm.runInThisContext('globalThis') as typeof globalThis;
  const exported = outer.process.getBuiltinModule('module').createRequire(from)(path) as object;
  bridgeRealms(outer, exported);
  return exported;
};
