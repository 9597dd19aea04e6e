/** A check may take a hundredth of the time, because a token function may ask a server. */
const PAUSE_FACTOR = 100;
const MAX_PAUSE_MS = 10_000;

/** Holds the events of a stream back until it is known that the client still stands for the stream's user. */
export class UserGate {
  private held: (() => void)[] | undefined;
  private checkAt = 0;

  /** @param check resolves with false if the events must be dropped */
  constructor(private readonly check: () => Promise<boolean>) {}

  pass(deliver: () => void): void {
    if (this.held === undefined && performance.now() >= this.checkAt) this.recheck();
    if (this.held === undefined) deliver();
    else this.held.push(deliver);
  }

  recheck(): void {
    if (this.held !== undefined) return;
    const held = (this.held = [] as (() => void)[]);
    const began = performance.now();
    void this.check().then((isSame) => {
      const now = performance.now();
      // A function that only returns a variable is asked before each delivery.
      this.checkAt = now - began < 5 ? 0 : now + Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * (now - began));
      this.held = undefined;
      if (isSame) for (const deliver of held) deliver();
    });
  }
}
