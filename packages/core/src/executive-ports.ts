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

/**
 * Returns the logger of a subsystem. Its lines carry the name as a tag: MAIN, TOTEM, SYNC, or an engine's in capitals.
 */
export type Logs = (subsystem: string) => Logger;

/** Observes the ring, for traces and simulations. It is called before the engines. */
export interface RingObserver extends PacketObserver {
  state(state: RingState, cause: string): void;
  configuration(configuration: RingConfiguration): void;
  /** Called when the last regular configuration has been synchronised. */
  synchronised(): void;
}

/** The executive's external dependencies. Several executives can run in one process. */
export interface ExecutivePorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly storage: Storage;
  /** Whether `storage` is lost when the process ends. */
  readonly volatile?: boolean | undefined;
  /** Passes replicated states, by engine, to the next executive of this process. `wanted` says whether one follows. */
  readonly carryOver?: { readonly states: Map<string, unknown>; wanted(): boolean } | undefined;
  /** Whether the nodelist comes from discovery, which lists each replica until that leaves or falls silent. */
  readonly discovers?: boolean | undefined;
  /** Without this port the daemon cannot start programs, and refuses engines that need to. */
  readonly processes?: Processes | undefined;
  /** Without this port, programs cannot share memory with an engine. */
  readonly clientFiles?: ClientFiles | undefined;
  /** Without this port the daemon refuses plugins that need it. */
  readonly httpListener?: HttpListener | undefined;
  /** Without this port, programs cannot request a reload. */
  readonly configurationFile?: ConfigurationFile | undefined;
  /**
   * Returns the name of the process with this pid, or an empty string. It is absent if the system has no such names.
   */
  readonly processName?: ((pid: number) => string) | undefined;
  readonly ringIds: RingIdStore;
  readonly logs: Logs;
  /** The socket of the built-in front-end, which does not run without one. */
  readonly listener: StreamListener | undefined;
  /** The daemon's user, who may always connect, or -1 if it is unknown. */
  readonly uid: number;
  readonly observer?: RingObserver | undefined;
  /** Further ports for all plugins, of which the executive knows nothing. */
  readonly hostPorts?: Ports | undefined;
  /** Without this port, nobody can read the last lines of the log. */
  readonly recentLog?: KeptLines | undefined;
  /** Without a supervisor, only the errors that engines throw into the executive are caught. */
  readonly supervisor?: Supervisor | undefined;
  /** As in {@link TotemPorts}. */
  readonly startSeq?: number | undefined;
}

/** Why the executive has ended. */
export interface Ending {
  /**
   * `asked` if {@link Executive.leave} was called or a program requested it, `engine` if an engine did, and `failure`
   * if the executive could not continue.
   */
  readonly kind: 'asked' | 'engine' | 'failure';
  readonly reason: string;
  /** The engine's reason, if one has stopped the daemon. */
  readonly code?: ShutdownReason;
  /** The error behind a `failure`. */
  readonly error?: unknown;
}
