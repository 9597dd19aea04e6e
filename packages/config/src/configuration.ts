import type { ConfiguredNode, DatabaseValue, TotemTransportSettings } from '@coterie/contract';
import type { ConfSettings } from '@coterie/contract/host';
import type { TransportCapabilities } from '@coterie/contract/manifest';
import type { TotemSettings } from '@coterie/totem';
import type { Secrets } from './secrets/secrets.js';
import type { SharedKey } from './shared-key.js';

export interface NodeSettings extends ConfiguredNode {
  /** The `ring0_port` of its first link, or 0 if the transport's own port applies. */
  readonly port: number;
}

export type LogLevel =
  | 'trace'
  | 'debug'
  | 'info'
  | 'notice'
  | 'warning'
  | 'error'
  | 'crit'
  | 'alert'
  | 'emerg';

export interface SubsystemLogging {
  readonly level: LogLevel;
  readonly logfileLevel: LogLevel;
  readonly syslogLevel: LogLevel;
}

export interface LoggingSettings extends SubsystemLogging {
  readonly toStderr: boolean;
  readonly toLogfile: boolean;
  readonly logfile: string | undefined;
  readonly toSyslog: boolean;
  readonly syslogFacility: string;
  readonly timestamp: 'off' | 'on' | 'hires';
  readonly subsystems: ReadonlyMap<string, SubsystemLogging>;
}

export interface SystemSettings {
  readonly stateDir: string | undefined;
  /** The nice value of the daemon. Undefined if it keeps the one that it was started with. */
  readonly nice: number | undefined;
}

/** Everything corosync.conf says, checked and with defaults filled in. */
export interface Configuration {
  readonly file: string;
  readonly clusterName: string;
  /** Name of the transport plugin's entry (`udp`, `udpu`, ...). */
  readonly transport: string;
  readonly capabilities: TransportCapabilities;
  readonly totem: TotemSettings;
  readonly transportSettings: TotemTransportSettings;
  /** The shared key, if packets are encrypted or authenticated. */
  readonly key?: SharedKey | undefined;
  /** Only decrypts. No file can set it: `@coterie/member` adds it. */
  readonly secondaryKey?: SharedKey | undefined;
  readonly secrets: Secrets;
  readonly nodes: readonly NodeSettings[];
  readonly local: NodeSettings;
  readonly logging: LoggingSettings;
  readonly system: SystemSettings;
  /** The section of a plugin, after its schema filled in defaults; `{}` if the file has none. */
  section(name: string): Record<string, unknown>;
  /** Whether an engine reads the section with its own name. Otherwise it reads the section of its plugin. */
  hasOwnSection?(engine: string): boolean;
  /** Where a setting stands (`quorum.two_node`, `sam.process.0.user`), or else the section around it; 0: nowhere. */
  lineOf(setting: string): number;
  /**
   * What the database starts with: every key of the file but the secret ones, and the derived ones
   * (`runtime.config.*`, `uidgid.config.*`).
   */
  readonly keys: ReadonlyMap<string, DatabaseValue>;
}

/** One thing wrong with a file; all of them are reported together. */
export interface Problem {
  readonly code: string;
  readonly severity: 'error' | 'warning';
  readonly file: string;
  /** From 1; 0 when no line is at fault. */
  readonly line: number;
  readonly message: string;
}

/** What is known of the machine, to find the node that the daemon is. */
export interface Host {
  /** As uname(2) gives it. */
  readonly hostname: string;
  /** Addresses of all interfaces, without prefix length and zone. */
  readonly addresses: readonly string[];
  /** Addresses of the `hosts` in {@link NamesToResolve}, as far as they could be resolved. */
  readonly resolved?: ReadonlyMap<string, readonly string[]>;
  /** The hosts for which the resolver has not answered yet. */
  readonly unanswered?: ReadonlySet<string>;
  /** The ids of the `users` and `groups` in {@link NamesToResolve}, as far as they could be resolved. */
  readonly users?: ReadonlyMap<string, number>;
  readonly groups?: ReadonlyMap<string, number>;
}

/** Names in a configuration that {@link Host} has to resolve before it is loaded. */
export interface NamesToResolve {
  readonly hosts: readonly string[];
  /** The `name`s of nodes, which are only resolved to find this host's node. */
  readonly aliases?: readonly string[];
  readonly ipVersion?: TotemTransportSettings['ipVersion'];
  /** Whether the names that are resolved so far identify this host's node, and give the id of every node. */
  readonly suffices?: (host: Host) => boolean;
  readonly users: readonly string[];
  readonly groups: readonly string[];
}

/** A file as it was read: decoded as UTF-8. */
export interface SourceFile {
  readonly file: string;
  readonly text: string;
  /** It was not UTF-8, and was decoded as Latin-1. */
  readonly isLegacy?: boolean;
  /** Whether every user of this machine may read the file. */
  readonly readableByOthers?: boolean;
}

/** The settings of a section, keyed by their names in corosync.conf. An array value holds subsections. */
export type Settings = ConfSettings;

/** A configuration: the text of a file, or the sections that a program gives instead. */
export interface Source extends Omit<SourceFile, 'text'> {
  readonly text?: string;
  readonly sections?: Readonly<Record<string, Settings>>;
}

/** The file with the key that the nodes share, as it was read. */
export interface KeyFile {
  readonly file: string;
  /** The file's first 4,096 bytes, which the configuration takes over. Undefined if the file could not be read. */
  readonly bytes?: Uint8Array;
  /** Why the file could not be read. */
  readonly fault?: string;
  /** Whether the file exists although it could not be read. */
  readonly exists?: boolean;
  readonly readableByOthers: boolean;
}

/** A plugin's JSON Schema (draft 2020-12) for its section; schema.ts says what it may contain beyond the standard. */
export type SectionSchema = Readonly<Record<string, unknown>>;

/** The value of a setting, or why there is none, such as `is empty`. */
export type SettingText = string | { readonly fault: string; readonly isEmpty?: boolean };

/** What `NAME_file` and `NAME_env` refer to. */
export interface SettingSources {
  /** False for a tool that checks the configuration: the node may have variables that the tool lacks. */
  readonly isOfNode: boolean;
  file(path: string): SettingText;
  variable(name: string): SettingText;
}

export interface LoadInput extends Source {
  readonly sources?: SettingSources;
  /** Whether a section that no running plugin has may have secrets. The database then gets none of it. */
  readonly withholds?: ((section: string) => boolean) | undefined;
  /** The files of `uidgid.d` beside the configuration. */
  readonly uidgidFiles?: readonly SourceFile[];
  /** Which node of the nodelist this daemon is, by id or name, where the host does not tell (`--node`). */
  readonly node?: string;
  /** At a reload, the id of this daemon's node. It stays that node while its address is gone. */
  readonly running?: number | undefined;
  readonly host: Host;
  /** The file that {@link keyFileOf} names. */
  readonly key?: KeyFile;
  /** By section name, which is the plugin's name. */
  readonly pluginSchemas: ReadonlyMap<string, SectionSchema>;
  /** The sections among `pluginSchemas` that belong to an engine whose plugin has another name. */
  readonly engineSections?: readonly { readonly name: string; readonly fallsBack: boolean }[];
  /** Names that `totem.transport` may have. */
  readonly transports: readonly string[];
  /** The capabilities of the transports whose manifests declare them. */
  readonly capabilities?: ReadonlyMap<string, TransportCapabilities>;
  /** Set if the file is only checked, not used for a start: problems that a start would tolerate are then errors. */
  readonly strict?: boolean;
  /** Whether Proxmox VE manages the file, and so has to parse it too. */
  readonly isOfProxmox?: boolean;
}

export interface Loaded {
  /** Absent if one of the problems is an error. */
  readonly configuration?: Configuration;
  readonly problems: readonly Problem[];
}
