/** A problem, and what to do about it. */
export interface Finding {
  /** An error makes `coterie doctor` exit with 1. */
  readonly severity: 'error' | 'warning';
  readonly what: string;
  readonly hint: string;
}

/** An area that was checked, and its problems. Without any, `coterie doctor` prints the area as ok. */
export interface Examined {
  readonly area: string;
  readonly findings: readonly Finding[];
}

/** What `coterie doctor` knows of the node that it checks. */
export interface DoctorContext {
  /** The run folder of the node's daemon, which need not be running. */
  readonly runDir: string;
  /** The node's configuration. Undefined if corosync.conf is missing or has errors. */
  readonly configuration:
    | {
        /** `totem.transport` */
        readonly transport: string;
        /** The address of this node's first link, resolved if it is a name. */
        readonly address: string;
        /** `totem.netmtu`; undefined if it is `auto`. */
        readonly netmtu: number | undefined;
        /** The plugin's own section, checked against its schema and with defaults filled in. */
        readonly section: Readonly<Record<string, unknown>>;
        /** Returns a setting of any section by its key in the database, such as `quorum.two_node`. */
        readonly setting?: (key: string) => unknown;
      }
    | undefined;
}

/** The export `check` of the module that a manifest names as `doctor`. */
export type DoctorCheck = (context: DoctorContext) => readonly Examined[] | Promise<readonly Examined[]>;
