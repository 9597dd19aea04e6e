import type { Change, TableDescription } from '@coterie/sdk/define';
import { LATEST, momentOf, momentText, type ArchiveReader, type Gap } from '@coterie/store-leveldb/internal';
import type { CallFlags } from './flags.js';

export type Call = Pick<Change, 'id' | 'time' | 'node' | 'command' | 'user' | 'operator' | 'uid'>;

/** The command of a batch whose node has not said which call made which write. */
export const UNNAMED = '?';

/** The calls that the flags select. */
export class Selection {
  readonly since: number;
  readonly until: number;

  /** @throws RangeError if a time is invalid */
  constructor(private readonly flags: CallFlags) {
    const now = Date.now();
    this.since = flags.since === undefined ? 0 : momentOf(flags.since, now);
    this.until = momentOf(flags.until ?? 'latest', now);
    // An unset variable of a script must not select the calls that have no user.
    if (flags.user === '' || flags.command === '') throw new RangeError('--user and --command need a name');
    if (this.since === LATEST) throw new RangeError('--since needs a time, not "latest"');
    if (this.since > this.until) throw new RangeError(`--since is later than --until: ${this.period}`);
  }

  get period(): string {
    const from = this.flags.since === undefined ? 'the beginning of the archive' : momentText(this.since);
    return `from ${from} to ${this.until === LATEST ? 'now' : momentText(this.until)}`;
  }

  includes({ time, command, user }: Call): boolean {
    const { flags } = this;
    const isInPeriod = time >= this.since && time <= this.until;
    return isInPeriod && command === (flags.command ?? command) && user === (flags.user ?? user);
  }

  /** Whether the call is left out only because the archive does not know its command and its user. */
  mayInclude(call: Call): boolean {
    const { command = UNNAMED, user = '' } = this.flags;
    return call.command === UNNAMED && !this.includes(call) && this.includes({ ...call, command, user });
  }
}

/**
 * Yields the changes from about `since` until now, the oldest first. The deletions that follow a large `clear` appear
 * under the call that has caused them.
 */
export async function* changesSince(
  reader: Pick<ArchiveReader, 'textsSince'>,
  engine: string,
  since: number,
  onGap: (gap: Gap) => void,
): AsyncGenerator<Change[], void> {
  const { changesIn } = await import('@coterie/sdk/define');
  const clearedBy = new Map<string, Change>();
  for await (const texts of reader.textsSince(engine, since)) {
    if (!Array.isArray(texts)) {
      // Another call may have cleared the table in the gap.
      clearedBy.clear();
      onGap(texts);
      continue;
    }
    yield texts.flatMap(changesIn).map((change) => {
      for (const table of change.cleared) clearedBy.set(table, change);
      const cause = change.command === '$clear' ? clearedBy.get(change.user) : undefined;
      const { writes, bookkeeping } = change;
      return cause === undefined ? change : { ...cause, writes, cleared: [], bookkeeping };
    });
  }
}

export function gapText({ from, to }: Gap): string {
  return from === undefined
    ? `The archive lacks the calls up to ${momentText(to)}.`
    : `The archive lacks the calls from ${momentText(from)} to ${momentText(to)}.`;
}

export function unnamedText(count: number): string {
  const calls = count === 1 ? '1 call named "?" belongs' : `${count} calls named "?" belong`;
  return `The archive cannot tell whether ${calls} to the selection. A node of 0.1.11 does not name its calls. Select them with --command '?'.`;
}

export function callText({ id, time, command, user, operator, uid, node }: Call): string {
  const by = operator !== undefined ? ` by ${operator}` : uid >= 0 ? ` by uid ${uid}` : '';
  return `${id}  ${momentText(time)}  ${command}${user === '' ? '' : ` for ${user}`}${by} on node ${node}`;
}

/** Translates between the names that the code gives to tables, and the stored names, which the archive has. */
export class TableNames {
  constructor(private readonly tables: readonly TableDescription[]) {}

  /** Returns undefined if the engine has no such table today. */
  stored(table: string): string | undefined {
    const { tables } = this;
    return (
      tables.findLast(({ name }) => name === table) ?? tables.find(({ storedAs }) => storedAs === table)
    )?.storedAs;
  }

  declared(table: string): string {
    return this.tables.find(({ storedAs }) => storedAs === table)?.name ?? table;
  }

  lacking(table: string): string {
    return `there is no table "${table}", only ${this.tables.map(({ name }) => name).join(', ')}`;
  }
}
