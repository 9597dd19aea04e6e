import { setTimeout } from 'node:timers/promises';
import { CoterieError } from '@coterie/sdk';
import { connect } from '@coterie/sdk/client';
import './errors.js';
import { withCause } from './unreachable.js';

/** Milliseconds before each probe. Most commands have ended before the first. */
const PAUSE = 1000;
/** Seconds for the answer to a probe. */
const TIMEOUT = 7;
/** No engine has this number. So a daemon that works refuses the probe at once, even while its ring is stalled. */
const NO_SERVICE = 0xffff;

/**
 * Sends a request that tests whether the daemon responds. The daemon counts as responsive whether the promise resolves
 * or rejects.
 */
export type Probe = (signal: AbortSignal) => Promise<unknown>;

/**
 * Probes the daemon until `signal` aborts. Resolves with the error if the daemon stops responding, and otherwise never.
 */
export function whenHung(runDir: string, signal: AbortSignal, probe?: Probe): Promise<CoterieError> {
  const ask: Probe =
    probe ?? (() => connect({ runDir, service: NO_SERVICE, wait: 0, signal }).then((one) => one.close()));
  const pause = (milliseconds: number) => setTimeout(milliseconds, undefined, { signal, ref: false });
  const watch = async (): Promise<CoterieError> => {
    for (;;) {
      await pause(PAUSE);
      const state = { answered: false };
      const answer = () => (state.answered = true);
      ask(signal).then(answer, answer);
      // In steps, so that a pause of this process is not blamed on the daemon.
      for (let seconds = 0; seconds < TIMEOUT && !state.answered; seconds++) await pause(1000);
      if (state.answered) continue;
      const error = new CoterieError(
        'COTERIE_E_CLIENT_TIMEOUT',
        `the daemon at ${runDir} has not responded for ${TIMEOUT} s: it hangs, or its process is stopped`,
      );
      return withCause(error, runDir);
    }
  };
  return new Promise((resolve) => void watch().then(resolve, () => undefined));
}

/**
 * Runs `work` and returns its result, while probing the daemon. If the daemon stops responding, the signal passed to
 * `work` is aborted.
 * @throws CoterieError COTERIE_E_CLIENT_TIMEOUT if the daemon stops responding
 */
export async function unlessHung<T>(
  runDir: string,
  work: (signal: AbortSignal) => Promise<T>,
  probe?: Probe,
): Promise<T> {
  const done = new AbortController();
  const hung = new AbortController();
  const failure = whenHung(runDir, done.signal, probe).then((error) => {
    hung.abort(error);
    throw error;
  });
  try {
    return await Promise.race([failure, work(hung.signal)]);
  } finally {
    done.abort();
  }
}
