import { waitAtMost } from '@coterie/contract/internal';
import type { HostNames, IpVersion } from '@coterie/contract/transport';

/**
 * The lookups for one reading of the configuration. Those that it does not wait for continue, and the transport gets
 * their answers.
 */
export class NameLookups {
  readonly resolved = new Map<string, readonly string[]>();
  readonly unanswered = new Set<string>();
  /** When the youngest lookup began, by `performance.now()`. */
  began = -Infinity;
  private wake: () => void = () => undefined;

  /** @param reuse take the last answer for a name, if there is one, instead of a new lookup */
  constructor(
    private readonly names: HostNames,
    private readonly version: IpVersion,
    private readonly reuse: boolean,
  ) {}

  ask(names: readonly string[]): void {
    for (const name of names) {
      const last = this.reuse ? this.names.last(name, this.version) : undefined;
      if (last === undefined) void this.lookUp(name);
      else this.resolved.set(name, last);
    }
  }

  /** Waits for all answers, but only until the deadline or until `isDone`. */
  async settle(deadline: number, isDone: () => boolean = () => false): Promise<void> {
    while (this.unanswered.size > 0 && performance.now() < deadline && !isDone()) {
      const answered = new Promise<void>((resolve) => (this.wake = resolve));
      await waitAtMost(Math.max(0, deadline - performance.now()), answered);
    }
  }

  private async lookUp(name: string): Promise<void> {
    const { names, version } = this;
    const { addresses, began } = names.lookUp(name, version);
    this.began = Math.max(this.began, began);
    this.unanswered.add(name);
    try {
      const found = await addresses.catch((error: NodeJS.ErrnoException) => {
        if (version.includes('-') || error.code === 'EAI_AGAIN') throw error;
        // An address of the other family explains the failure.
        return names.lookUp(name, 'ipv6-4').addresses;
      });
      this.resolved.set(name, found);
    } catch {
      // The checks of the configuration report the name.
    }
    this.unanswered.delete(name);
    this.wake();
  }
}
