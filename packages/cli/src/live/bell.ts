/** Wakes one waiter. */
export class Bell {
  private rung = false;
  private wake: () => void = () => undefined;

  ring(): void {
    this.rung = true;
    this.wake();
  }

  /** Resolves at the next ring, or after this many milliseconds. */
  async next(milliseconds: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.wake = resolve;
      timer = setTimeout(resolve, milliseconds);
    });
    clearTimeout(timer);
    this.rung = false;
  }

  /** As {@link next}, but does not wait if the bell has rung since the last wait. */
  async wait(milliseconds: number): Promise<void> {
    if (!this.rung) return this.next(milliseconds);
    this.rung = false;
  }
}
