import { type Engine, type EngineIdentity, type FailurePolicy } from '@coterie/contract';
import type { Handler } from '@coterie/contract/internal';
import type { Guard } from './guard.js';
import type { Participation } from './participation.js';
import type { RingFollower } from './ring-follower.js';

/**
 * An engine as the routers run it. A restart replaces `engine` and `participation`; the rest stays.
 */
export interface RunningEngine {
  readonly identity: EngineIdentity;
  engine: Engine;
  readonly guard: Guard;
  participation: Participation;
  readonly policy: FailurePolicy;
  /** The ports of the present instance that follow the ring. */
  followers: readonly RingFollower[];
}

export type { Handler };

/** The engine's method with this name, bound to the engine. */
export function method(engine: Engine, name: string | symbol): Handler {
  const found = (engine as unknown as Record<string | symbol, Handler>)[name];
  if (found === undefined) throw new TypeError(`no method ${String(name)}`);
  return found.bind(engine);
}

export async function closeFollowers({ followers }: RunningEngine): Promise<void> {
  for (const follower of followers) await follower.closeStore?.();
}
