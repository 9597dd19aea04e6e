import { unlessAborted } from './portable.js';

/** A semaphore that serves in order. */
export class Slots {
  /** Each returns false if it has stopped waiting. */
  private waiting: (() => boolean)[] = [];
  private next = 0;

  constructor(private free: number) {}

  /** @throws the reason of the signal, and then holds no slot */
  async take(signal: AbortSignal): Promise<void> {
    if (this.free > 0) return void this.free--;
    let isGranted = false;
    const granted = new Promise<void>((resolve) =>
      this.waiting.push(() => (resolve(), (isGranted = !signal.aborted))),
    );
    await unlessAborted(granted, signal).catch((reason: unknown) => {
      if (!isGranted) throw reason as Error;
    });
  }

  release(): void {
    let isTaken = false;
    while (!isTaken && this.next < this.waiting.length) isTaken = this.waiting[this.next++]!();
    if (!isTaken) this.free++;
    if (2 * this.next < this.waiting.length) return;
    this.waiting = this.waiting.slice(this.next);
    this.next = 0;
  }
}
