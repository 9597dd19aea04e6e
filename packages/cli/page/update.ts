/** What the page asks the command for once a second. */
export interface Update {
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
  /** Why the daemon does not answer. The state is the last one that it gave. */
  readonly trouble?: string | undefined;
  /** Undefined: the daemon has not answered yet. */
  readonly state?: State | undefined;
  /** What this page does not have yet, oldest first. */
  readonly points: readonly Point[];
}

/** What the charts show, for one second. */
export interface Point {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** Mean milliseconds between two visits of the token; undefined if it has not come. */
  readonly token?: number | undefined;
  readonly messages: number;
  readonly bytes: number;
  readonly resent: number;
  /** Packets that wait for the token. */
  readonly queue: number;
}

/** A node and its ring. Time spans are texts, such as `2 h 5 min`. */
export interface State {
  /** When the daemon has told this, in milliseconds since the Unix epoch. */
  readonly at: number;
  /** The node that tells this. */
  readonly node?: number | undefined;
  readonly cluster: string;
  readonly transport: string;
  readonly encryption: string;
  readonly ring: string;
  readonly ringAge?: string | undefined;
  readonly uptime?: string | undefined;
  readonly quorate: boolean;
  readonly votes?: { readonly total: number; readonly expected: number; readonly needed: number } | undefined;
  readonly findings: readonly Finding[];
  readonly notices: readonly Omit<Finding, 'severity'>[];
  readonly nodes: readonly RingNode[];
  readonly changes: Changes;
  readonly engines: readonly Engine[];
  readonly programs: readonly Program[];
  /** Undefined: the node has no process groups. */
  readonly groups?: readonly GroupMember[] | undefined;
  /** Undefined: the node has no supervisor, or refuses to list its programs. */
  readonly supervised?: Supervised | undefined;
}

export interface Finding {
  readonly severity: 'error' | 'warning';
  readonly what: string;
  readonly hint: string;
}

export interface RingNode {
  readonly nodeId: number;
  readonly name?: string | undefined;
  readonly address: string;
  readonly member: boolean;
  /** Undefined: the node is not in the nodelist. */
  readonly votes?: number | undefined;
  /** How long it has been in the ring, or missing. */
  readonly time?: string | undefined;
  /** What is heard from it in a second; undefined until two seconds have been counted. */
  readonly messages?: number | undefined;
  readonly bytes?: number | undefined;
  readonly links: readonly Link[];
}

/** The path from the node that tells this to another one. */
export interface Link {
  readonly link: number;
  readonly up: boolean;
  readonly reason?: string | undefined;
  /** Mean round trip in milliseconds. */
  readonly latency?: number | undefined;
}

/** The last changes of the ring, the newest first. */
export interface Changes {
  readonly list: readonly Change[];
  /** Who tells this. */
  readonly note: string;
}

export interface Change {
  readonly at: number;
  readonly title: string;
  readonly text: string;
  /** What speaks for it. */
  readonly evidence?: readonly { readonly at?: number | undefined; readonly text: string }[] | undefined;
  /** What to do about it. */
  readonly advice?: string | undefined;
  /** What has changed soon before and after it, and how many changes are not named. */
  readonly further?: readonly { readonly at: number; readonly text: string }[] | undefined;
  readonly more?: number | undefined;
  /** When the node lost its quorum in this incident. */
  readonly losses?: readonly { readonly at: number; readonly text: string }[] | undefined;
}

export interface Engine {
  readonly name: string;
  readonly programs: number;
  /** In a second; undefined until two seconds have been counted. */
  readonly sent?: number | undefined;
  readonly received?: number | undefined;
  readonly slow?: number | undefined;
}

export interface Program {
  readonly name: string;
  /** 0: the daemon does not know the processes behind these connections. */
  readonly process: number;
  readonly engines: readonly string[];
}

export interface GroupMember {
  readonly group: string;
  readonly nodeId: number;
  readonly pid: number;
}

export interface Supervised {
  readonly programs: readonly SupervisedProgram[];
  /** The singletons that only other nodes have in their configuration. */
  readonly elsewhere: readonly { readonly id: string; readonly node: number }[];
}

export interface SupervisedProgram {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly reason: string;
  /** 0: the program is not running. */
  readonly pid: number;
  readonly restarts: number;
  readonly recovery: string;
  readonly supervisor: string;
  /** The node to which a singleton is assigned. */
  readonly node?: number;
  /** The lines that it printed before its last failure. */
  readonly output: readonly string[];
}

/** The database, as it was at one moment. */
export interface Listing {
  readonly at: number;
  readonly keys: readonly { readonly key: string; readonly type: string; readonly value: string }[];
}

/** A page of the data of an engine with tables, and what else can be shown. */
export interface EngineData {
  readonly at: number;
  /** Says that the engine or the table does not exist. */
  readonly missing?: string;
  readonly engines: readonly string[];
  readonly engine: string;
  readonly views: readonly { readonly id: string; readonly title: string }[];
  readonly view: string;
  /** The indexed fields by which its rows can be found. */
  readonly fields: readonly string[];
  readonly columns: readonly string[];
  readonly cells: readonly (readonly string[])[];
  /** The cursor at which this page begins, or '' for the first page. */
  readonly after: string;
  /** The cursors that the search for this page has passed, in their order. */
  readonly earlier: readonly string[];
  /** A short substitute for the key of each row. Previous shows the rows before these. */
  readonly marks: readonly string[];
  /** The cursor of the next page. */
  readonly next?: string | undefined;
}
