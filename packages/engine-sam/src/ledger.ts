import { ValueType, value, type Clock, type Database, type DatabaseValue, type Timers } from '@coterie/sdk';
import { Streaks } from './streaks.js';

const PREFIX = 'resources.process.';
const STATE_KEY = /^resources\.process\.([^.]+)\.state$/;
/** The maximum number of programs in a list. Clients can write these keys too, so there must be a limit. */
export const MAX_LISTED = 1000;

/** The record of a supervised program. It contains the four keys that libsam stores, and additional fields. */
export interface Entry {
  /** The process id of the program's supervisor, or the program's name if the daemon supervises it. */
  readonly id: string;
  /**
   * One of `running`, `stopped`, `restarting`, `waiting for quorum`, `standby` and `failed`. The database stores the
   * state `restarting` as `stopped`.
   */
  readonly state: string;
  /** The restart policy: `quit`, `restart` or `always`. */
  readonly recovery: string;
  /** The heartbeat timeout in milliseconds; 0 for no limit. */
  readonly pollPeriod: bigint;
  /**
   * The time of the last heartbeat, in nanoseconds since the machine started, as `cs_timestamp_get` returns it. It is 0
   * if there has been no heartbeat.
   */
  readonly lastUpdated: bigint;
  /** The kind of supervisor. It is `libsam` if the supervisor has not identified itself. */
  readonly supervisor: string;
  readonly name: string;
  /** The process id of the program, or 0 while the program is not running. */
  readonly pid: number;
  readonly instance: number;
  readonly restarts: number;
  /** The reason for the state, if any. */
  readonly reason: string;
  /** For a singleton, the node to which the program is currently assigned, if any. */
  readonly node?: number;
  /**
   * The last lines that the program printed before its most recent failure. Present only while a program that the
   * daemon supervises keeps failing.
   */
  readonly lastOutput?: string;
}

interface Update extends Omit<Entry, 'lastUpdated'> {
  /** The time in milliseconds from the program's end to its next start; 0 if it runs or will not be restarted. */
  readonly pause?: number;
  /** Whether the process has yet to pass its health check. */
  readonly unproven?: boolean;
}

/**
 * The keys `resources.process.ID.*` of the database. The first four are libsam's (sam_cmap_update_key in lib/sam.c).
 */
export class Ledger {
  private readonly streaks: Streaks;

  constructor(
    private readonly database: Database,
    private readonly clock: Clock,
    timers: Timers,
  ) {
    this.streaks = new Streaks(timers, clock, (id) => this.forgetFailures(id));
  }

  has(id: string): boolean {
    return this.database.get(`${PREFIX}${id}.state`) !== undefined;
  }

  /** Writes the record, except the time of the last heartbeat. */
  write(entry: Update): void {
    const { pause = 0, node, lastOutput = '' } = entry;
    const { id, state, recovery, pollPeriod, supervisor, name, pid, instance, restarts, reason } = entry;
    this.countFailures(entry);
    this.put(id, 'recovery', value.string(recovery));
    this.put(id, 'poll_period', value.u64(pollPeriod));
    this.put(id, 'supervisor', value.string(supervisor));
    this.put(id, 'name', value.string(name));
    this.put(id, 'pid', pid === 0 ? undefined : value.u32(pid));
    this.put(id, 'instance', value.u32(instance));
    this.put(id, 'restarts', value.u32(restarts));
    this.put(id, 'reason', reason === '' ? undefined : value.string(reason));
    this.put(id, 'pause', pause === 0 ? undefined : value.u32(pause));
    this.put(id, 'node', node === undefined ? undefined : value.u32(node));
    if (pause > 0 || state === 'failed')
      this.put(id, 'last_output', lastOutput === '' ? undefined : value.string(lastOutput));
    // The state is written last. So clients that wait for a state find the other keys up to date.
    this.put(id, 'state', value.string(state));
  }

  /** Calls `listener` when a supervisor of libsam, which writes its keys itself, marks a program as failed. */
  onLibsamFailure(listener: (id: string) => void): void {
    this.database.track(PREFIX, true, ({ key, value: now }) => {
      const id = text(now) === 'failed' ? STATE_KEY.exec(key)?.[1] : undefined;
      if (id !== undefined && this.read(id).supervisor === 'libsam') listener(id);
    });
  }

  /** Calls `listener` after each change of a record, except for heartbeats. */
  onChange(listener: () => void): void {
    this.database.track(PREFIX, true, ({ key }) => {
      if (!key.endsWith('.last_updated')) listener();
    });
  }

  /** Whether its supervisor has given up on a program, or it has failed repeatedly and not yet recovered. */
  keepsFailing(id: string): boolean {
    const held = (key: string): DatabaseValue | undefined => this.database.get(`${PREFIX}${id}.${key}`);
    return text(held('state')) === 'failed' || number(held('failures')) > 1;
  }

  /** Records a heartbeat. */
  alive(id: string): void {
    this.put(id, 'last_updated', value.u64(BigInt(Math.round(this.clock.now() * 1000)) * 1000n));
  }

  state(id: string, state: string, reason: string): void {
    this.forgetFailures(id);
    this.put(id, 'reason', value.string(reason));
    this.put(id, 'state', value.string(state));
  }

  forget(id: string): void {
    this.streaks.ended(id);
    for (const key of this.database.keys(`${PREFIX}${id}.`)) this.database.delete(key);
  }

  /** Lists all programs with a state, by id. */
  list(): Required<Entry>[] {
    const ids = this.database.keys(PREFIX).flatMap((key) => STATE_KEY.exec(key)?.[1] ?? []);
    return ids.slice(0, MAX_LISTED).map((id) => this.read(id));
  }

  read(id: string): Required<Entry> {
    const held = (key: string) => this.database.get(`${PREFIX}${id}.${key}`);
    const state = text(held('state'));
    // A client's program is in the record as long as it is supervised. So if it has no process, it will get one.
    const about = held('pause') ?? (text(held('supervisor')) === 'client' && held('pid') === undefined);
    return {
      id,
      state: state === 'stopped' && about ? 'restarting' : state,
      recovery: text(held('recovery')),
      pollPeriod: whole(held('poll_period')),
      lastUpdated: whole(held('last_updated')),
      supervisor: text(held('supervisor')) || 'libsam',
      name: text(held('name')),
      pid: number(held('pid')),
      instance: number(held('instance')),
      restarts: number(held('restarts')),
      reason: text(held('reason')),
      node: number(held('node')),
      lastOutput: text(held('last_output')),
    };
  }

  /** Maintains `failures` and `last_failure`, which remain visible while a program runs between two failures. */
  private countFailures(entry: Update): void {
    const { id, pid, restarts, reason, pause = 0, supervisor, state } = entry;
    const held = (key: string): number => number(this.database.get(`${PREFIX}${id}.${key}`));
    if (pid !== 0) {
      if (held('failures') > 0 && !entry.unproven) this.streaks.runs(id);
    } else if (pause > 0 || (supervisor === 'client' && state === 'stopped')) {
      if (restarts <= held('restarts')) return;
      this.streaks.ended(id);
      this.put(id, 'last_failure', value.string(reason));
      this.put(id, 'failures', value.u32(Math.min(held('failures') + 1, restarts)));
    } else this.forgetFailures(id);
  }

  private forgetFailures(id: string): void {
    this.streaks.ended(id);
    this.put(id, 'failures', undefined);
    this.put(id, 'last_failure', undefined);
    this.put(id, 'last_output', undefined);
  }

  private put(id: string, key: string, held: DatabaseValue | undefined): void {
    const full = `${PREFIX}${id}.${key}`;
    if (held === undefined) this.database.delete(full);
    else this.database.set(full, held);
  }
}

function text(held: DatabaseValue | undefined): string {
  return held?.type === ValueType.string ? held.value : '';
}

function whole(held: DatabaseValue | undefined): bigint {
  return held?.type === ValueType.uint64 ? held.value : 0n;
}

function number(held: DatabaseValue | undefined): number {
  return held?.type === ValueType.uint32 ? held.value : 0;
}
