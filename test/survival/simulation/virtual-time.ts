import type { SimulatedCluster } from '@coterie/testkit';

/** Lets async code wait in virtual time: the cluster runs while that code waits, and stands still while it runs. */
export class VirtualTime {
  private woken = false;
  private readonly watchers = new Set<() => void>();

  constructor(private readonly cluster: SimulatedCluster) {}

  async run<T>(work: Promise<T>): Promise<T> {
    let done = false;
    const finish = (): void => void (done = true);
    work.then(finish, finish);
    while (!done) {
      this.woken = false;
      await this.cluster.runUntil(() => {
        if (this.watchers.size > 0) for (const watch of this.watchers) watch();
        return this.woken || done;
      });
    }
    return work;
  }

  /** Resolves with what `begin` settles, or with undefined after the timeout. */
  wait<T>(
    timeoutMs: number,
    begin?: (settle: (value: T | undefined) => void) => void,
  ): Promise<T | undefined> {
    return new Promise((resolve) => {
      let settled = false;
      const settle = (value: T | undefined): void => {
        if (settled) return;
        settled = this.woken = true;
        resolve(value);
      };
      this.cluster.schedule.after(timeoutMs, () => settle(undefined));
      begin?.(settle);
    });
  }

  /** Resolves right after the event that makes the condition true, or after the timeout. */
  async until(condition: () => boolean, timeoutMs: number): Promise<void> {
    let watch!: () => void;
    await this.wait(timeoutMs, (settle) =>
      this.watchers.add((watch = () => void (condition() && settle(true)))),
    );
    this.watchers.delete(watch);
  }
}
