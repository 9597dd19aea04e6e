/**
 * Half of libuv's thread pool. A write to a hung disk keeps its thread, and the log needs one too, as do the file, DNS
 * and crypto calls of the program around a member. The ring id does not count towards this limit, so it may occupy a
 * third thread.
 */
const SLOTS = 2;

/** Limits how many files are written at once. The others wait in order. */
export class WriteSlots {
  private free = SLOTS;
  private readonly waiting: (() => void)[] = [];

  async run(write: () => Promise<void>): Promise<void> {
    if (this.free-- <= 0) await new Promise<void>((resolve) => this.waiting.push(resolve));
    try {
      await write();
    } finally {
      this.free++;
      this.waiting.shift()?.();
    }
  }
}
