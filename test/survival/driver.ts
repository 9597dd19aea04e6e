import type { NodeId } from '@coterie/sdk';
import { NAME, type LedgerClient, type LedgerKind } from './ledger.js';

/** What stays the same during a schedule. */
export interface Setup extends LedgerKind {
  /** The number of nodes at the start. */
  readonly size: number;
  /** These machines are listed without a vote. */
  readonly nonVoters?: readonly NodeId[];
  /** This machine is cut off repeatedly before the incidents, which then strike during its quarantine. */
  readonly sick?: NodeId;
  readonly twoNode: boolean;
  /** False: members without a state folder. */
  readonly folders: boolean;
  /** In the simulator they differ only in how they get a new nodelist. */
  readonly host: 'daemon' | 'member';
}

/** The configuration with which a node starts. */
export interface Launch {
  readonly cluster: string;
  readonly listed: readonly NodeId[];
  readonly hasEngine: boolean;
}

/** `stop` is SIGTERM. After `kill` the companion tells the peers; after `crash` they wait for their timeouts. */
export type Ending = 'stop' | 'kill' | 'crash';
export type DiskState = 'sound' | 'full' | 'read-only';

export interface Status {
  readonly ready: boolean;
  /** Why it is not ready. */
  readonly reason: string;
  /** `coterie status` advises `coterie force`. */
  readonly asksForForce: boolean;
  /** The texts of the engines' problems, by their kind. */
  readonly problems: Readonly<Record<string, string>>;
}

/** The values that a state folder has. */
export interface Stored {
  readonly inStores: readonly string[];
  readonly inBackups: readonly string[];
}

export interface Timing {
  /** The deadline of what has to happen. */
  readonly deadlineMs: number;
  /** Longer than the timeouts after which a cluster acts by itself. */
  readonly settleMs: number;
  readonly pollMs: number;
}

export const MACHINES: readonly NodeId[] = [1, 2, 3, 4, 5];

export function votersAmong({ nonVoters = [] }: Setup, nodes: readonly NodeId[]): readonly NodeId[] {
  return nodes.filter((node) => !nonVoters.includes(node));
}

/** A cluster as its operator and its programs see it. A call that is refused or times out gives undefined or false. */
export interface Driver {
  readonly timing: Timing;
  now(): number;
  sleep(milliseconds: number): Promise<void>;
  /** Resolves when the node has written to its folder so many times, or has stopped writing. */
  diskWrites(node: NodeId, count: number): Promise<void>;

  start(node: NodeId, launch: Launch): void;
  /** Gives running daemons another nodelist. */
  reload(nodes: readonly NodeId[], listed: readonly NodeId[]): Promise<void>;
  end(node: NodeId, how: Ending): Promise<void>;
  isUp(node: NodeId): boolean;
  /** Cuts these nodes off from the others, and repairs all earlier cuts. */
  cut(nodes: readonly NodeId[]): Promise<void>;

  status(node: NodeId): Promise<Status>;
  write(node: NodeId, value: string): Promise<boolean>;
  read(node: NodeId): Promise<readonly string[] | undefined>;
  /** A client of a defined ledger that waits for its node, and reconnects. */
  client(node: NodeId): LedgerClient;
  /** Takes and releases a lock, and returns its fencing token. */
  lock(node: NodeId): Promise<bigint | undefined>;
  failEngine(node: NodeId): Promise<void>;
  force(node: NodeId): Promise<void>;

  /** A read-only disk may end the node. */
  setDisk(node: NodeId, state: DiskState): Promise<void>;
  stored(node: NodeId): Stored;
  saveFolder(node: NodeId, copy: string): void;
  /** Without a copy, the folder is empty afterwards. */
  replaceFolder(node: NodeId, copy?: string): void;
  damageStore(node: NodeId): void;
  /** Returns the values in the backup. It replaces the one before. */
  backup(node: NodeId): Promise<readonly string[] | undefined>;
  /** Empties the folder, and restores the backup. */
  restore(node: NodeId): Promise<void>;
}

export const DOWN: Status = { ready: false, reason: 'it does not answer', asksForForce: false, problems: {} };

export const STATE_KEYS = 'runtime.state.';
const PROBLEMS = ['failed', 'missing', 'diverged', 'foreign', 'conflict', 'unreadable', 'unwritable'];

/** @param get reads a key below {@link STATE_KEYS} */
export function statusOf(get: (key: string) => unknown): Status {
  if (get('ready') === 1) return { ...DOWN, ready: true, reason: '' };
  const problems: Record<string, string> = {};
  for (const kind of PROBLEMS) {
    const text = get(`problem.${NAME}.${kind}`) ?? get(`problem.locks.${kind}`);
    if (text !== undefined) problems[kind] = String(text);
  }
  const reason = String(get('waiting'));
  return {
    ready: false,
    reason,
    problems,
    asksForForce: get('code') !== undefined,
  };
}
