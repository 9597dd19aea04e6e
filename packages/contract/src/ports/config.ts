import type { ErrorCode } from '../diagnostics/errors.js';
import { token } from './token.js';
import type { MemberLink } from './transport.js';

/** The plugin's own section of corosync.conf, validated against the plugin's schema and with defaults filled in. */
export interface Config<T = Record<string, unknown>> {
  readonly section: T;
  /** Whether corosync.conf contains the section, even if the section is empty. */
  readonly present: boolean;
  /**
   * The keys of `section` that currently hold a secret, as marked by `x-secret` in the schema. Only a test's fake
   * may omit it.
   */
  readonly secretKeys?: readonly string[];
  /**
   * Returns the text with the values of this node's secret settings masked. Use it before you store or send an error
   * message. The log and `reportProblem` mask secrets automatically. Only a test's fake may omit it.
   */
  readonly redact?: (text: string) => string;
  /**
   * Calls `listener` after each reload that changed, added or removed the section. Returns the function that removes
   * the listener.
   */
  onReload(listener: (section: T) => void): () => void;
  /**
   * Calls `validator` with the new section whenever `coterie reload` or `coterie config apply` checks a file. To reject
   * the section, the validator must call `refuse` synchronously. A reload through SIGHUP skips this check. Returns a
   * function that removes the validator. Only a test's fake may omit it.
   */
  onValidate?(validator: (section: T, refuse: (fault: ConfigurationFault) => void) => void): () => void;
}
export const Config = token<Config>('Config');
/**
 * The token for the configuration section of an engine that was created with `defineEngine`. If the plugin contains
 * more than this engine, the section may differ from the section that `Config` provides.
 */
export const EngineSettings = token<Config>('EngineSettings');

/** Describes a problem in corosync.conf that prevents an engine from starting. */
export interface ConfigurationFault {
  readonly code: ErrorCode;
  readonly message: string;
  /**
   * The setting or section that causes the problem, such as `quorum.device`. The executive adds its line number to the
   * message.
   */
  readonly setting: string;
  /**
   * The severity, which applies only to `Engine.check`. With `warning`, the engine still starts, and `coteried -t`
   * prints the message.
   */
  readonly severity?: 'error' | 'warning';
}

/** A node in the active nodelist. The database holds the same information in the keys that begin with `nodelist.`. */
export interface ConfiguredNode {
  readonly nodeId: number;
  /** The node's name. Undefined if the file gives none. */
  readonly name: string | undefined;
  readonly address: string;
  readonly votes: number;
  /** The node's address on each link. Absent if the transport has one link. */
  readonly links?: readonly MemberLink[];
}
/** The nodes that are configured for this cluster. The list can change when the configuration is reloaded. */
export interface Nodelist {
  /** All listed nodes, whether or not they are currently in the ring. */
  readonly nodes: readonly ConfiguredNode[];
  /** The entry for this node. */
  readonly local: ConfiguredNode;
  /** Calls `listener` after each reload that changes the nodelist. Returns a function that removes the listener. */
  onReload(listener: () => void): () => void;
}
export const Nodelist = token<Nodelist>('Nodelist');

/**
 * The changes that a reload of corosync.conf has made, or would make. If the file contains an error, a reload changes
 * nothing.
 */
export interface ReloadReport {
  /** The database keys and secret settings that the reload adds, removes or changes, in sorted order. */
  readonly changed: readonly string[];
  /**
   * The changes that require a restart of the daemon, and other warnings. Each warning is one line that includes its
   * code.
   */
  readonly warnings: readonly string[];
  readonly errors: readonly string[];
  /**
   * How the transport would protect packets. Absent if the transport cannot encrypt, or if
   * {@link ConfigurationFile.check} was called without a challenge.
   */
  readonly protection?: Protection;
  /** The settings that must agree between nodes. Absent if the file has errors. */
  readonly settings?: AgreedSettings;
  /** Whether the file's only error is that this node is missing from its nodelist. */
  readonly unlisted?: boolean;
}

/**
 * The settings of a configuration file that must be the same on all nodes. Each property maps the name of a setting to
 * its value as text.
 */
export type AgreedSettings = Readonly<Record<string, string>>;

/**
 * Describes how packets are encrypted, without revealing the key. Two nodes can communicate if their descriptions are
 * equal.
 */
export interface Protection {
  /** The cipher and hash, such as `aes256/sha256`, or `none` if packets are not encrypted. */
  readonly method: string;
  /** Eight hexadecimal digits, derived from the key and the challenge. Empty if there is no key. */
  readonly fingerprint: string;
}

/**
 * The port through which an engine reloads this daemon's corosync.conf or reopens its log files, when a program
 * requests that.
 */
export interface ConfigurationFile {
  /**
   * Reads the file and reports what {@link reload} would do. The key's fingerprint is derived from `challenge`, so pass
   * a new challenge on each call.
   */
  check(challenge?: string): Promise<ReloadReport>;
  /** Reads the file and applies it, unless it contains an error. */
  reload(): Promise<ReloadReport>;
  /** Reopens the log files by name. Call it after the logs have been rotated. */
  reopenLogs(): void;
}
export const ConfigurationFile = token<ConfigurationFile>('ConfigurationFile');
