/** Wakes one waiter. */
export class Notifier {
  private notified = false;
  private wake: () => void = () => undefined;

  notify(): void {
    this.notified = true;
    this.wake();
  }

  /** Resolves at the next notification, or after this many milliseconds. */
  async next(milliseconds: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.wake = resolve;
      timer = setTimeout(resolve, milliseconds);
    });
    clearTimeout(timer);
    this.notified = false;
  }

  /** As {@link next}, but does not wait if there was a notification since the last wait. */
  async wait(milliseconds: number): Promise<void> {
    if (!this.notified) return this.next(milliseconds);
    this.notified = false;
  }
}
