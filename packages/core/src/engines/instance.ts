import type { EngineIdentity } from '@coterie/contract';
import type { EngineOffer } from '../offer.js';
import type { EngineCluster } from './engine-cluster.js';
import type { Guard } from './guard.js';
import type { Participation } from './participation.js';

/** The dependencies of the ports of one engine instance. Its `timers` end with it. */
export interface Instance extends EngineOffer {
  readonly identity: EngineIdentity;
  readonly cluster: EngineCluster;
  readonly participation: Participation;
  readonly guard: Guard;
  /** Call this with true when the engine will get its state later than the others, and with false when it has it. */
  incomplete(is: boolean): void;
  /** Call this when the engine was suspended, or takes part again. */
  showParticipation(): void;
  /** Replaces this instance with a new one. */
  restart(reason: string): void;
}
