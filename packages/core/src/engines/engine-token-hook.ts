import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';

/** `TokenOutbox.atToken` of the SDK for one instance of an engine. */
export class EngineTokenHook implements RingFollower {
  private listener: () => void = () => undefined;

  constructor(private readonly instance: Instance) {}

  readonly atToken = (listener: () => void): void => {
    this.listener = listener;
    this.instance.tokenHooks.add(this.run);
    this.instance.totem.requestToken();
  };

  end(): void {
    this.instance.tokenHooks.delete(this.run);
  }

  private readonly run = (): void =>
    this.instance.guard.runReplicated('a listener of the token', this.listener, undefined, false);
}

/** Runs the hooks that wait for the token. Returns false if there were none. */
export function runTokenHooks(hooks: Set<() => void>): boolean {
  if (hooks.size === 0) return false;
  for (const hook of [...hooks]) if (hooks.delete(hook)) hook();
  return true;
}
