import type { Configuration } from '@coterie/config';
import type { CounterRegistry, NodeObservations, RefusalRegistry } from '@coterie/observe';
import type { Cluster, Database, Nodelist } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import type { ClusterState } from './engines/cluster-state.js';
import type { EngineOutbox } from './engines/engine-outbox.js';
import type { Inventory } from './engines/inventory.js';
import type { RunningEngine } from './engines/running-engine.js';
import type { StateKeys } from './engines/state-keys.js';
import type { ExecutivePorts } from './executive-ports.js';
import type { Owners } from './owners/owners.js';
import type { PluginContainers } from './plugins/container.js';
import type { LocalClientRouter } from './routing/client-router.js';
import type { EngineRouter } from './routing/engine-router.js';
import type { StableMessages } from './sync/stable-messages.js';

/** The dependencies of every plugin, including the transport. */
export interface PluginOffer extends ExecutivePorts {
  readonly configuration: Configuration;
  readonly database: Database;
  readonly owners: Owners;
  /** Stops the node, which cannot continue. */
  fail(error: unknown): void;
  readonly state: ClusterState;
  readonly counters: CounterRegistry;
  readonly refusals: RefusalRegistry;
}

/** The dependencies of engines and front-ends, which exist once there is a ring. */
export interface EngineOffer extends PluginOffer {
  readonly engineRouter: EngineRouter;
  readonly clientRouter: LocalClientRouter;
  readonly observations: NodeObservations;
  readonly stable: StableMessages;
  readonly totem: Totem;
  /** The outboxes in which messages wait. */
  readonly outboxes: Set<EngineOutbox>;
  /** The hooks that wait for the token. */
  readonly tokenHooks: Set<() => void>;
  readonly nodelist: Nodelist;
  readonly stateKeys: StateKeys;
  readonly inventory: Inventory;
  readonly containers: PluginContainers;
  readonly shutdown: Cluster['shutdown'];
  /** Suspends a failed engine, disconnects its clients, and takes it out of synchronisation. */
  disable(running: RunningEngine, reason: string): void;
  participationChanged(running: RunningEngine): void;
  /** Makes the members form a new ring. In its synchronisation they learn which engines take part. */
  gather(): void;
}
