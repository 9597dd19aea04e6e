import type { ErrorCode } from '../diagnostics/errors.js';
import { token } from './token.js';
import type { MemberLink } from './transport.js';

/** The plugin's own section of corosync.conf, checked by the plugin's schema, with defaults filled in. */
export interface Config<T = Record<string, unknown>> {
  readonly section: T;
  /** Whether corosync.conf has the section, even an empty one. */
  readonly present: boolean;
  /** The keys of `section` that hold a secret now, by `x-secret` of the schema. Absent in earlier releases. */
  readonly secretKeys?: readonly string[];
  /**
   * Replaces the secret settings of this node in a text, for a plugin that stores or sends an error message. The log and
   * `reportProblem` do that by themselves. Absent in earlier releases.
   */
  readonly redact?: (text: string) => string;
  /**
   * Calls `listener` after each reload that changed, added or removed the section. Returns the function that removes
   * the listener.
   */
  onReload(listener: (section: T) => void): () => void;
  /**
   * Calls `validator` with the new section when `coterie reload` or `coterie config apply` checks a file. It has to call
   * `refuse` synchronously. SIGHUP reloads without this check.
   * Returns the function that removes it. Absent in earlier releases.
   */
  onValidate?(validator: (section: T, refuse: (fault: ConfigurationFault) => void) => void): () => void;
}
export const Config = token<Config>('Config');
/** The section with the settings of an engine of `defineEngine`. In a plugin with further parts, it may not be `Config`. */
export const EngineSettings = token<Config>('EngineSettings');

/** A part of corosync.conf with which an engine cannot start. */
export interface ConfigurationFault {
  readonly code: ErrorCode;
  readonly message: string;
  /** The setting or section at fault, such as `quorum.device`. The executive adds its line to the message. */
  readonly setting: string;
  /** Only for `Engine.check`: with `warning`, the engine starts all the same, and `coteried -t` prints the message. */
  readonly severity?: 'error' | 'warning';
}

/** A node of the nodelist that is in force. The database has the same under `nodelist.`. */
export interface ConfiguredNode {
  readonly nodeId: number;
  /** The node's name. Undefined if the file gives none. */
  readonly name: string | undefined;
  readonly address: string;
  readonly votes: number;
  /** The node's address on each link. Absent if the transport has one link. */
  readonly links?: readonly MemberLink[];
}
export interface Nodelist {
  readonly nodes: readonly ConfiguredNode[];
  readonly local: ConfiguredNode;
  onReload(listener: () => void): () => void;
}
export const Nodelist = token<Nodelist>('Nodelist');

/**
 * The changes that reading corosync.conf again makes, or would make. If the file has an error, it changes nothing.
 */
export interface ReloadReport {
  /** Database keys and secret settings that are added, removed or get another value; sorted. */
  readonly changed: readonly string[];
  /** Changes that need a restart of the daemon, and other warnings: a line each, with their codes. */
  readonly warnings: readonly string[];
  readonly errors: readonly string[];
  /**
   * How the transport would protect packets. Absent if it cannot encrypt, or {@link ConfigurationFile.check} got no
   * challenge.
   */
  readonly protection?: Protection;
  /** The settings that must agree between nodes. Absent if the file has errors. */
  readonly settings?: AgreedSettings;
  /** Whether the file's only error is that its nodelist lacks this node. */
  readonly unlisted?: boolean;
}

/** The settings of a file that must be the same on all nodes, as text, by name. */
export type AgreedSettings = Readonly<Record<string, string>>;

/** How packets are encrypted. Two nodes can communicate if theirs are equal. It does not reveal the key. */
export interface Protection {
  /** The cipher and hash, such as `aes256/sha256`, or `none` if packets are not encrypted. */
  readonly method: string;
  /** Eight hexadecimal digits, derived from the key and the challenge. Empty if there is no key. */
  readonly fingerprint: string;
}

/** This daemon's corosync.conf and its log files, for engines through which programs ask to read them again. */
export interface ConfigurationFile {
  /** Reads the file and reports what {@link reload} would do. Each call needs a new challenge. */
  check(challenge?: string): Promise<ReloadReport>;
  /** Reads the file and applies it, unless it has an error. */
  reload(): Promise<ReloadReport>;
  /** Opens the log files again by their names, after a rotation. */
  reopenLogs(): void;
}
export const ConfigurationFile = token<ConfigurationFile>('ConfigurationFile');
