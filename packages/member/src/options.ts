import type { Plugin } from '@coterie/sdk';
import type { EngineDefinition } from '@coterie/sdk/define';
import type { Log } from './log.js';

/** Settings of a section of corosync.conf, by their names there. A list holds subsections. */
export interface Settings {
  readonly [key: string]: string | number | boolean | readonly Settings[];
}

/** Where a member is: `host`, `host:port` or `[IPv6]:port`, or its settings as in a `node` of corosync.conf. */
export type Place = string | (Settings & { readonly ring0_addr: string });

/** DNS discovery, for replicas that have no host names of their own. */
export interface Discover {
  /** The DNS name that has the addresses of all replicas. */
  readonly name: string;
  /**
   * The number of voting replicas, at most 15. Further replicas serve their programs too, and take over a vote that
   * becomes vacant.
   */
  readonly size: number;
}

/** The options of `join` for replicas that find each other behind one DNS name. They replace corosync.conf. */
export interface DiscoverOptions extends Omit<JoinOptions, 'members' | 'node' | 'folder'> {
  readonly discover: Discover;
}

/** The options of `join`, which replace corosync.conf. */
export interface JoinOptions {
  /** The name of the cluster. Members of another cluster are ignored. */
  readonly cluster: string;
  /**
   * The voters, keyed by node id. No node has the id 0, so in an array, or any list with the key 0, the node id is the
   * key plus 1. A host whose name continues the list, as `shop-3` does after `shop-0` to `shop-2`, joins without a
   * vote.
   */
  readonly members: Readonly<Record<number, Place>>;
  /**
   * Encrypts and authenticates what the members send. A secret of at least 16 characters, or the bytes of a key file
   * that daemons use. Without a key `join` warns, unless this is `false`.
   */
  readonly key?: string | Uint8Array | false | undefined;
  /**
   * A second key, used only to decrypt. With it you can rotate `key` in three rollouts. An empty string counts as none.
   */
  readonly secondaryKey?: string | Uint8Array | undefined;
  /**
   * This program's key in `members`. Default: the member whose name or address is that of this host, or else the number
   * at the end of the host's name (`shop-2`). If several members are on this host, the first one that is not running.
   */
  readonly node?: number | undefined;
  /** The port of the members' transport. Default 5405. */
  readonly port?: number;
  /**
   * Further engines and services: definitions from `defineEngine`, plugins from `definePlugin` with services, hooks and such engines,
   * URLs of modules that export these, or names of packages with plugins of any kind. The member's thread imports the
   * module of a definition, so that module must not be the program itself.
   */
  readonly engines?: readonly (EngineDefinition | Plugin | URL | string)[];
  /**
   * For a built-in plugin, the installed package that takes its place: `{ '@coterie/engine-quorum': '@acme/quorum' }`.
   */
  readonly replace?: Readonly<Record<string, string>>;
  /** For the name of a token that several plugins provide, the package that counts. */
  readonly providers?: Readonly<Record<string, string>>;
  /**
   * A folder for the state that outlives the program. Without it, ring sequence numbers are derived from the wall
   * clock.
   */
  readonly folder?: string | undefined;
  /** A folder of this member alone, which keeps its history for `coterie why`. Without it, the history is in memory. */
  readonly history?: string | undefined;
  /**
   * The folder for the member's Unix socket, through which the command `coterie` and the other processes of this
   * program reach it. Default: a private folder, if one can be made. Pass `false` for no socket.
   */
  readonly runDir?: string | false | undefined;
  /**
   * How long the program's event loop may be blocked, in milliseconds; at least 100. After that its locks are released,
   * so that another replica can lead. Default: no limit.
   */
  readonly stallTimeout?: number | undefined;
  /**
   * Where the node runs. With `worker`, the default, it stays in the ring while the program is busy. With `program`,
   * everything runs in the program's thread, which is meant for tests.
   */
  readonly thread?: 'worker' | 'program';
  /** Receives the lines of the log. Default: warnings and errors go to standard error. */
  readonly log?: Log;
  /** Aborts the attempt to join. */
  readonly signal?: AbortSignal;
  /** Further settings by section, with the names, checks and defaults of corosync.conf. */
  readonly settings?: Readonly<Record<string, Settings>>;
}
