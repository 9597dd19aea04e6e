import assert from 'node:assert/strict';
import { runInThisContext } from 'node:vm';
import { callingModules } from '../dist/plugin/calling-modules.js';

/** Returns the result for a stack with frames in these files, the innermost first. */
function callersWith(...files: string[]): string[] {
  const define = (): string[] => callingModules(define);
  const outermost = [...files, 'node:internal/main'].reduce<() => string[]>(
    (inner, filename) => runInThisContext('(inner) => () => inner()', { filename })(inner),
    define,
  );
  return outermost();
}

// Each thread must find the same modules, although another module has loaded the engine in each of them.
describe('The modules that have made a definition', () => {
  for (const [runtime, loader] of [
    ['Node.js', 'node:internal/modules/cjs/loader'],
    ['Bun', '[native code]'],
  ] as const)
    it(`omit the module that has called "require" in ${runtime}`, () => {
      assert.deepEqual(callersWith('/factory.js', '/shop.js', loader, '/main.js'), [
        'file:///factory.js',
        'file:///shop.js',
      ]);
    });

  it('include the module that has passed a factory to a built-in function in Bun', () => {
    assert.deepEqual(callersWith('/factory.js', '[unknown]', '/shop.js'), [
      'file:///factory.js',
      'file:///shop.js',
    ]);
  });
});
