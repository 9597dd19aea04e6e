/**
 * Makes the bundles use the real timers of Node.js, even while a test has replaced the global ones with fake timers.
 * Clients and members do real I/O, so they would otherwise wait for callbacks that the test never runs.
 */
const FUNCTIONS =
  'setTimeout clearTimeout setInterval clearInterval setImmediate clearImmediate queueMicrotask'.split(' ');

/**
 * The first chunk that loads captures the timers for all others, some of which load in the middle of a test. If the
 * timers are fake even then, the `clock` of @sinonjs/fake-timers, which Jest and Vitest use, holds the real ones.
 *
 * Other fakes, such as those of `node:test`, hide the real function, and would stay in use after their test has ended.
 * So a function that lacks the name of the real one is not captured, and each call looks up the global again.
 */
const CAPTURE = `const __timers = globalThis[Symbol.for('@coterie/timers@1')] ??= (() => {
  const real = (owner, name) => owner?.[name]?.clock?.['_' + name] ?? owner?.[name];
  const capture = (owner, name) => real(owner, name)?.name === name ? real(owner, name).bind(owner) : (...args) => real(owner, name)(...args);
  const { process } = globalThis;
  const timers = { performance: real(globalThis, 'performance'), nextTick: capture(process, 'nextTick'), hrtime: real(process, 'hrtime') };
  for (const name of ${JSON.stringify(FUNCTIONS)}) timers[name] = capture(globalThis, name);
  return { ...timers };
})();`.replace(/\n */g, ' ');

/** For rolldown's `define`, which replaces references to these globals, but not imports with the same names. */
export const TIMER_NAMES = Object.fromEntries(
  [...FUNCTIONS, 'performance', 'process.nextTick', 'process.hrtime'].map((name) => [
    name,
    `__timers.${name.replace('process.', '')}`,
  ]),
);

/** A plugin for rolldown that declares what {@link TIMER_NAMES} refers to. No line moves, so the source map stays valid. */
export const captureTimers = {
  name: 'capture-timers',
  renderChunk: (code) => (code.includes('__timers.') ? { code: CAPTURE + code, map: null } : undefined),
};
