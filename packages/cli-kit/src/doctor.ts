/** A problem that `coterie doctor` has found. `what` describes the problem, and `hint` says how to fix it. */
export interface Finding {
  /** The severity of the problem. An error makes `coterie doctor` exit with code 1. */
  readonly severity: 'error' | 'warning';
  readonly what: string;
  readonly hint: string;
}

/**
 * An area that was checked, and the problems found in it. If there are no findings, `coterie doctor` reports the area
 * as ok.
 */
export interface Examined {
  readonly area: string;
  readonly findings: readonly Finding[];
}

/** The information that `coterie doctor` passes to a check about the node being checked. */
export interface DoctorContext {
  /** The run folder of the node's daemon, which need not be running. */
  readonly runDir: string;
  /** The node's configuration. Undefined if corosync.conf is missing or has errors. */
  readonly configuration:
    | {
        /** The name of the transport, from `totem.transport`. */
        readonly transport: string;
        /** The address of this node's first link. A host name has already been resolved to an IP address. */
        readonly address: string;
        /** The value of `totem.netmtu` in bytes, or undefined if the setting is `auto`. */
        readonly netmtu: number | undefined;
        /** The plugin's own section of corosync.conf, validated against its schema and with defaults filled in. */
        readonly section: Readonly<Record<string, unknown>>;
        /** Returns a setting of any section by its key in the database, such as `quorum.two_node`. */
        readonly setting?: (key: string) => unknown;
      }
    | undefined;
}

/**
 * A plugin's check for `coterie doctor`. Export it as `check` from the module that the manifest names under `doctor`.
 */
export type DoctorCheck = (context: DoctorContext) => readonly Examined[] | Promise<readonly Examined[]>;
