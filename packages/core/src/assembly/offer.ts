import type { Configuration } from '@coterie/config';
import type { CounterRegistry, NodeObservations } from '@coterie/observe';
import type { Cluster, Database, DurableStores, Nodelist, Votes } from '@coterie/sdk';
import type { Totem } from '@coterie/totem';
import type { ClusterState } from '../engines/cluster-state.js';
import type { EngineOutbox } from '../engines/engine-outbox.js';
import type { RunningEngine } from '../engines/running-engine.js';
import type { StateKeys } from '../engines/state-keys.js';
import type { ExecutivePorts } from '../executive-ports.js';
import type { LocalClientRouter } from '../routing/client-router.js';
import type { EngineRouter } from '../routing/engine-router.js';
import type { StableMessages } from '../sync/stable-messages.js';

/** What every plugin is built from, the transport included. */
export interface PluginOffer extends ExecutivePorts {
  readonly configuration: Configuration;
  readonly database: Database;
  readonly state: ClusterState;
  readonly counters: CounterRegistry;
}

/** What engines report to the executive, or ask of it. */
export interface EngineEvents {
  readonly shutdown: Cluster['shutdown'];
  /** An engine threw in `where`, in code that runs on the other members too. */
  suspect(running: RunningEngine, where: string, looped: boolean): void;
  /** The node cannot go on. */
  fail(error: unknown): void;
}

/** What engines and front-ends are built from, once there is a ring. */
export interface EngineOffer extends PluginOffer, EngineEvents {
  readonly engineRouter: EngineRouter;
  readonly clientRouter: LocalClientRouter;
  readonly observations: NodeObservations;
  readonly stable: Pick<StableMessages, 'wait'>;
  readonly totem: Pick<Totem, 'deliversSafe'>;
  /** The outboxes in which messages wait. */
  readonly outboxes: Set<EngineOutbox>;
  readonly nodelist: Nodelist;
  readonly stateKeys: StateKeys;
  /** Undefined: no plugin counts votes. */
  votes(): Votes | undefined;
  /** Undefined: no plugin has stores for durable state. */
  stores(): DurableStores | undefined;
}
