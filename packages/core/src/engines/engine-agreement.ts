import type { Agreement, Audit, Custody } from '@coterie/contract/host';
import { Backlog } from './backlog.js';
import type { EngineDurability } from './engine-durability.js';
import type { EngineTime } from './engine-time.js';
import type { Instance } from './instance.js';
import type { ProviderRequirement } from './provider-requirement.js';
import type { RingFollower } from './ring-follower.js';

/** The pause between two steps of long work. */
const PAUSE_MS = 1;

/** The SDK's `Agreement` for one instance of an engine. */
export class EngineAgreement implements Agreement {
  constructor(
    private readonly instance: Instance,
    private readonly followers: readonly RingFollower[],
    private readonly agreedTime: EngineTime,
    readonly durability: EngineDurability,
    readonly custody: Custody | undefined,
    readonly audit: Audit | undefined,
    private readonly requirement: ProviderRequirement | undefined,
  ) {}

  get time(): number {
    return this.agreedTime.now;
  }

  reached(kept: boolean, time: number): void {
    for (const follower of this.followers) follower.agreed?.(kept, time);
  }

  requireProvider(): void {
    this.requirement?.enforce();
  }

  postpone(): void {
    const { participation, engineRouter, incomplete } = this.instance;
    participation.backlog = new Backlog((message) => engineRouter.deliverKept(message));
    incomplete(true);
  }

  resume(then: () => void): void {
    const { participation } = this.instance;
    const { backlog } = participation;
    this.work(() => {
      // The ring may have changed meanwhile, so that another state is being transferred.
      if (backlog === undefined || participation.backlog !== backlog) return false;
      if (backlog.deliverSome()) return true;
      then();
      return false;
    });
  }

  complete(): void {
    this.instance.participation.backlog = undefined;
    for (const follower of this.followers) follower.completed?.();
    this.instance.incomplete(false);
  }

  work(step: () => boolean): void {
    const timer = this.instance.timers.timer(() => {
      if (step()) timer.start(PAUSE_MS);
    });
    timer.start(PAUSE_MS);
  }
}
