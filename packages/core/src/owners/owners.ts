import type { Timers } from '@coterie/contract';
import type { Guard } from '../engines/guard.js';
import { allOf, type Pending, PluginOwner } from './owner.js';

const MAX_REASON_CHARS = 500;
const STOPPING = 'its node is stopping';

/** The owners of one node, without their children. */
export class Owners {
  /** Called when {@link unready} has changed. */
  readinessChanged = (): void => undefined;
  private readonly all = new Set<PluginOwner>();
  private readonly reasons = new Map<PluginOwner, string>();

  /** @param redact removes the secrets from a reason, which health checks show to anybody */
  constructor(
    private readonly timers: Timers,
    private readonly redact: (text: string) => string,
  ) {}

  /** The reasons for which owners keep the node from being ready. */
  get unready(): readonly string[] {
    return [...new Set(this.reasons.values())];
  }

  /** @param guard that of the engine, if the owner is an instance of one */
  open(name: string, pluginGuard: Guard, guard = pluginGuard): PluginOwner {
    const { timers, setUnready } = this;
    const owner = new PluginOwner(name, guard, { guard: pluginGuard, timers, setUnready });
    this.all.add(owner);
    owner.onEnd(() => this.all.delete(owner));
    return owner;
  }

  drain(): Pending {
    return allOf(Array.from(this.all, (owner) => owner.drain(STOPPING)));
  }

  /** For a node that cannot wait. */
  abort(): void {
    for (const owner of this.all) owner.abort(STOPPING);
  }

  release(): void {
    for (const owner of [...this.all].reverse()) owner.release();
  }

  private readonly setUnready = (owner: PluginOwner, reason: string | undefined): void => {
    const text =
      reason === undefined
        ? undefined
        : `${owner.name}: ${this.redact(String(reason))}`.slice(0, MAX_REASON_CHARS);
    if (text === this.reasons.get(owner)) return;
    if (text === undefined) this.reasons.delete(owner);
    else this.reasons.set(owner, text);
    this.readinessChanged();
  };
}
