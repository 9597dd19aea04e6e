import type {
  ClientFiles,
  Clock,
  ConfigurationFile,
  HttpListener,
  KeptLines,
  Logger,
  Processes,
  Random,
  ShutdownReason,
  Storage,
  Timers,
} from '@coterie/contract';
import type {
  Configuration as RingConfiguration,
  PacketObserver,
  RingIdStore,
  RingState,
} from '@coterie/totem';
import type { StreamListener, Supervisor } from '@coterie/contract/internal';
import type { Ports } from './plugins/container.js';

/** Returns the logger of a subsystem. Its lines carry the name as a tag: MAIN, TOTEM, SYNC, or an engine's in capitals. */
export type Logs = (subsystem: string) => Logger;

/** Observes the ring, for traces and simulations. It is called before the engines. */
export interface RingObserver extends PacketObserver {
  state(state: RingState, cause: string): void;
  configuration(configuration: RingConfiguration): void;
  /** Synchronisation of the last regular configuration has ended. */
  synchronised(): void;
}

/** Everything outside of the executive that it uses. Several executives can run in one process. */
export interface ExecutivePorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly storage: Storage;
  /** True: `storage` ends with the process. */
  readonly volatile?: boolean | undefined;
  /** Passes replicated states, by engine, to the next executive of this process. `wanted` says whether one follows. */
  readonly carryOver?: { readonly states: Map<string, unknown>; wanted(): boolean } | undefined;
  /** Undefined: this daemon cannot start programs, and refuses an engine that needs to. */
  readonly processes?: Processes | undefined;
  /** Undefined: programs cannot share memory with an engine. */
  readonly clientFiles?: ClientFiles | undefined;
  /** Undefined: this daemon refuses plugins that need it. */
  readonly httpListener?: HttpListener | undefined;
  /** Undefined: programs cannot ask for a reload. */
  readonly configurationFile?: ConfigurationFile | undefined;
  /** Returns the name of the program with this pid, or an empty string. Undefined: the system does not tell. */
  readonly processName?: ((pid: number) => string) | undefined;
  readonly ringIds: RingIdStore;
  readonly logs: Logs;
  /** The socket of the built-in front-end. Undefined: the front-end does not run. */
  readonly listener: StreamListener | undefined;
  /** The user of the daemon, who may always connect. -1: unknown. */
  readonly uid: number;
  readonly observer?: RingObserver | undefined;
  /** Further ports for all plugins, of which the executive knows nothing. */
  readonly hostPorts?: Ports | undefined;
  /** Undefined: nobody can ask for the last lines of the log. */
  readonly recentLog?: KeptLines | undefined;
  /** Undefined: only what engines throw at the executive is caught. */
  readonly supervisor?: Supervisor | undefined;
  /** As in {@link TotemPorts}. */
  readonly startSeq?: number | undefined;
}

/** Why the executive has ended. */
export interface Ending {
  /**
   * `asked`: {@link Executive.leave} was called, or a program has asked for it. `engine`: an engine has. `failure`:
   * the executive could not go on.
   */
  readonly kind: 'asked' | 'engine' | 'failure';
  readonly reason: string;
  /** What an engine has said, if one has stopped the daemon. */
  readonly code?: ShutdownReason;
  /** The error behind a `failure`. */
  readonly error?: unknown;
}
