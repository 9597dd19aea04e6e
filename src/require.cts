/* The entry for loaders without the condition "module-sync", such as Jest's. Its own error does not name the flag. */
try {
  // oxlint-disable-next-line typescript/no-require-imports -- the failure of an import cannot be caught
  module.exports = require('./index.js') as unknown;
} catch (cause) {
  const { code, name } = cause as NodeJS.ErrnoException;
  if (!process.env['JEST_WORKER_ID'] || (code !== 'ERR_REQUIRE_ESM' && name !== 'SyntaxError')) throw cause;
  const message =
    'coterie is an ES module: run Jest with NODE_OPTIONS=--experimental-vm-modules. ' +
    'Before Node.js 24.9, the tests have to be ES modules too. See docs/reference/member-reference.md#frameworks-and-test-runners.';
  throw Object.assign(new Error(message), { code: 'ERR_REQUIRE_ESM' });
}
