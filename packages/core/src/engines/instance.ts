import type { CounterRegistry } from '@coterie/observe';
import type { Database, EngineIdentity, Nodelist } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import type { ExecutivePorts } from '../executive-ports.js';
import type { PluginContainers } from '../plugins/container.js';
import type { StableMessages } from '../sync/stable-messages.js';
import type { KeptMessage } from './backlog.js';
import type { ClusterState } from './cluster-state.js';
import type { EngineCluster } from './engine-cluster.js';
import type { EngineOutbox } from './engine-outbox.js';
import type { Guard } from './guard.js';
import type { Inventory } from './inventory.js';
import type { Participation } from './participation.js';
import type { StateKeys } from './state-keys.js';

/** The dependencies of the ports of one engine instance. Its `timers` end with it. */
export interface Instance extends ExecutivePorts {
  readonly identity: EngineIdentity;
  readonly cluster: EngineCluster;
  readonly participation: Participation;
  readonly guard: Guard;
  readonly database: Database;
  readonly counters: CounterRegistry;
  readonly state: ClusterState;
  readonly stateKeys: StateKeys;
  readonly inventory: Inventory;
  readonly nodelist: Nodelist;
  readonly outboxes: Set<EngineOutbox>;
  readonly tokenHooks: Set<() => void>;
  readonly containers: Pick<PluginContainers, 'provided'>;
  readonly stable: Pick<StableMessages, 'wait' | 'release'>;
  readonly totem: Pick<Totem, 'deliversSafe' | 'requestToken' | 'reportStored'>;
  readonly engineRouter: { deliverKept(message: KeptMessage): void };
  readonly clientRouter: { resume(): void };
  /** Call this with true when the engine will get its state later than the others, and with false when it has it. */
  incomplete(is: boolean): void;
  /** Call this when the engine was suspended, or takes part again. */
  showParticipation(): void;
  /** Replaces this instance with a new one. */
  restart(reason: string): void;
}
