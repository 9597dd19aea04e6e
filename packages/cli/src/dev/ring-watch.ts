import { setTimeout } from 'node:timers/promises';
import { CoterieError } from '@coterie/sdk';
import { type Ring, watchRings } from '../status/ring.js';
import { Observable } from './deadline.js';

/** Milliseconds between two attempts to connect to the daemon. */
const PAUSE = 50;

/** Follows what one node knows about its ring, also when its daemon ends and starts again. */
export class RingWatch {
  /** Undefined while the daemon does not answer. */
  readonly view = new Observable<Ring | undefined>(undefined);
  private readonly closing = new AbortController();

  constructor(
    readonly nodeId: number,
    private readonly runDir: string,
  ) {
    void this.follow();
  }

  close(): void {
    this.closing.abort();
  }

  private async follow(): Promise<void> {
    const { signal } = this.closing;
    for (;;) {
      try {
        for await (const state of watchRings(this.runDir, signal)) this.view.value = state;
      } catch (error) {
        if (!signal.aborted && !(error instanceof CoterieError)) throw error;
      }
      if (signal.aborted) return;
      this.view.value = undefined;
      await setTimeout(PAUSE, undefined, { signal }).catch(() => undefined);
    }
  }
}
