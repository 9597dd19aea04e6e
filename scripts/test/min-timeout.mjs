/**
 * Raises mocha's timeouts for the quick and long tests. They compute, and wait for conditions, so a timeout only has to
 * end a hang: it must not fail a test on a slow or busy machine.
 */
import Mocha from 'mocha';

const MIN_TIMEOUT_MS = 300_000;

/** @type {{ timeout: Function }} Both a getter and a setter. */
const { timeout } = Mocha.Runnable.prototype;
Mocha.Runnable.prototype.timeout = function (...args) {
  return timeout.apply(
    this,
    args.map((ms) => (ms > 0 ? Math.max(ms, MIN_TIMEOUT_MS) : ms)),
  );
};
