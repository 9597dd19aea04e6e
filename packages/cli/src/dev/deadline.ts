import { CoterieError } from '@coterie/sdk';
import { unlessAborted } from '@coterie/sdk/portable';

/** Waits at most `milliseconds` for `work`, which `what` describes. @throws CoterieError COTERIE_E_DEV_TIMEOUT */
export async function within<T>(milliseconds: number, what: string, work: Promise<T>): Promise<T> {
  const message = `timeout after ${milliseconds / 1000} s waiting for ${what}`;
  // This timer does not keep the process alive, so a step that is abandoned after a node has died does not delay the exit.
  const signal = AbortSignal.timeout(milliseconds);
  return unlessAborted(work, signal).catch((error: unknown) => {
    throw signal.aborted ? new CoterieError('COTERIE_E_DEV_TIMEOUT', message) : error;
  });
}

/** A value that others can observe while it changes. */
export class Observable<T> {
  private readonly listeners = new Set<(value: T) => void>();

  constructor(private current: T) {}

  get value(): T {
    return this.current;
  }

  set value(value: T) {
    if (Object.is(value, this.current)) return;
    this.current = value;
    for (const listener of [...this.listeners]) listener(value);
  }

  onChange(listener: (value: T) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Resolves with the first value that passes `test`, beginning with the present one. */
  until(test: (value: T) => boolean): Promise<T> {
    if (test(this.current)) return Promise.resolve(this.current);
    return new Promise((resolve) => {
      const stop = this.onChange((value) => {
        if (!test(value)) return;
        stop();
        resolve(value);
      });
    });
  }
}
