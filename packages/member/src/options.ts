import type { Plugin } from '@coterie/sdk';
import type { EngineDefinition } from '@coterie/sdk/define';
import type { Log } from './log.js';

/**
 * The settings of one section of corosync.conf, under the same names as in that file. An array represents subsections.
 */
export interface Settings {
  readonly [key: string]: string | number | boolean | readonly Settings[];
}

/**
 * The address of a member, in the form `host`, `host:port` or `[IPv6]:port`. It can also be an object with the settings
 * of a `node` section in corosync.conf.
 */
export type Place = string | (Settings & { readonly ring0_addr: string });

/** The settings for DNS discovery, which is intended for replicas that do not have their own host names. */
export interface Discover {
  /** The DNS name that resolves to the addresses of all replicas. */
  readonly name: string;
  /**
   * The number of voting replicas, at most 15. Additional replicas become spares: they serve their programs too, and
   * take over a vote when it becomes vacant.
   */
  readonly size: number;
}

/**
 * The options of `join` for replicas that find each other through a shared DNS name. A member uses these options
 * instead of corosync.conf.
 */
export interface DiscoverOptions extends Omit<JoinOptions, 'members' | 'node' | 'folder'> {
  readonly discover: Discover;
  /** Replicas that use discovery keep all data in memory, whether or not you pass `false`. */
  readonly folder?: false | undefined;
}

/** The options of `join`. A member uses these options instead of corosync.conf. */
export interface JoinOptions {
  /** The name of the cluster. Members of another cluster are ignored. */
  readonly cluster: string;
  /**
   * The voting members, keyed by node id. Node ids start at 1. If you pass an array, or an object that has the key 0,
   * each node id is therefore the key plus 1.
   *
   * A host whose name continues the sequence joins without a vote. For example, `shop-3` can join if the list contains
   * `shop-0` to `shop-2`.
   */
  readonly members: Readonly<Record<number, Place>>;
  /**
   * The key that encrypts and authenticates the traffic between members. Pass a secret of at least 16 characters, or
   * the bytes of a daemon's key file. Pass `false` to run without encryption. `join` refuses a missing key,
   * unless all members are on loopback addresses.
   */
  readonly key?: string | Uint8Array | false | undefined;
  /**
   * A second key, which is used only for decryption. It allows you to replace `key` in three rollouts. An empty string
   * means that there is no second key.
   */
  readonly secondaryKey?: string | Uint8Array | undefined;
  /**
   * The index or key of this program's entry in `members`. By default, the member uses the entry that matches this
   * host's name or one of its addresses. If no entry matches, it uses the number at the end of the host name, such as 2
   * for `shop-2`. If several entries are on this host, it uses the first entry whose member is not running yet.
   */
  readonly node?: number | undefined;
  /** The port of the members' transport. Default 5405. */
  readonly port?: number;
  /**
   * Additional engines and services for the member to run. Each item is one of the following:
   * - a definition from `defineEngine`
   * - a plugin from `definePlugin` that contains services, hooks or engines from `defineEngine`
   * - the URL of a module that exports such definitions or plugins
   * - the name of a package that contains a plugin of any kind
   *
   * The member's thread imports the module that contains a definition, so that module must not be the program's main
   * module.
   */
  readonly engines?: readonly (EngineDefinition | Plugin | URL | string)[];
  /**
   * Maps a built-in plugin to the installed package that replaces it, for example
   * `{ '@coterie/engine-quorum': '@acme/quorum' }`.
   */
  readonly replace?: Readonly<Record<string, string>>;
  /**
   * Chooses between plugins that provide the same service. It maps the name of the service's token to the package whose
   * service is used.
   */
  readonly providers?: Readonly<Record<string, string>>;
  /**
   * The folder for data that must survive a restart of the program. Pass `false` to keep all data in memory, so that it
   * is lost when all replicas stop. `join` demands this choice if one of the `engines` is durable, which an engine with
   * tables is by default. Without a folder, ring sequence numbers are derived from the wall clock.
   */
  readonly folder?: string | false | undefined;
  /**
   * The folder in which the member keeps the history that `coterie why` reads. No other member may use the same folder.
   * If you omit it, the history is kept in memory.
   */
  readonly history?: string | undefined;
  /**
   * The folder for the member's Unix socket. The `coterie` command and the other processes of this program connect to
   * that socket. Pass `false` to run without a socket. Default: a private folder, if the member can create one.
   */
  readonly runDir?: string | false | undefined;
  /**
   * How long the program's event loop may be blocked, in milliseconds. After that time, the program's locks are
   * released so that another replica can become the leader. The minimum is 100. Default: no limit.
   */
  readonly stallTimeout?: number | undefined;
  /**
   * The thread in which the node runs. With `worker`, the default, the node runs in a worker thread and stays in the
   * ring while the program is busy. With `program`, everything runs in the program's own thread, which is intended for
   * tests.
   */
  readonly thread?: 'worker' | 'program';
  /** Receives each log line. By default, warnings and errors are written to standard error. */
  readonly log?: Log;
  /** Aborts the attempt to join. */
  readonly signal?: AbortSignal;
  /** Additional settings, grouped by section. They have the same names, validation and defaults as in corosync.conf. */
  readonly settings?: Readonly<Record<string, Settings>>;
}
