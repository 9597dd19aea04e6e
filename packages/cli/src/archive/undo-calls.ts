import { printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { Change, EngineAdmin } from '@coterie/sdk/define';
import { momentText, type ArchiveReader, type Gap } from '@coterie/store-leveldb/internal';
import { confirmed } from '../confirmed.js';
import { Progress, rerunAdvice, rowsText } from '../data/progress.js';
import { usage } from '../engines/defined-engine.js';
import { UndoRun, type UndoPlan, type Unit } from './apply-undo.js';
import {
  Selection,
  TableNames,
  UNNAMED,
  callText,
  changesSince,
  gapText,
  unnamedText,
  type Call,
} from './calls.js';
import type { CallFlags } from './flags.js';
import { rowName, rowText } from './list-changes.js';
import { undoCommand, type NodeFlags } from './undo-hint.js';

const SHOWN = 5;
/** How far the engine's time may be behind the clock that has dated the id of a repair. */
const MAX_SKEW_MS = 5000;
/** How far the time of a call may be ahead of this machine's clock, before it says nothing about its place in a period. */
const MAX_LEAD_MS = 60_000;
const TIMER_STATES = {
  ended: 'has run or was cancelled since',
  scheduled: 'stays scheduled, because its call is only partly undone',
  removed: 'is not scheduled again',
  begun: 'is not scheduled again, because it was already running',
} as const;

export interface UndoRequest {
  readonly engine: string;
  readonly id?: string | undefined;
  readonly flags: CallFlags &
    NodeFlags & {
      readonly partial?: boolean | undefined;
      readonly except?: readonly string[] | undefined;
      readonly 'dry-run'?: boolean | undefined;
      readonly yes?: boolean | undefined;
    };
  readonly openReader: () => Promise<Pick<ArchiveReader, 'textsSince'>>;
  readonly log: (line: string) => void;
}

interface Planned {
  readonly plan: UndoPlan;
  readonly gaps: readonly Gap[];
  /** The number of unnamed calls that the plan leaves out, although they may belong to the selection. */
  readonly doubts: number;
}

/** Shows the plan, asks, and applies it. Returns false if any effect of the chosen calls stays, or may be unknown. */
export async function undoCalls(admin: EngineAdmin, request: UndoRequest): Promise<boolean> {
  const { engine, flags } = request;
  const log = (line: string): void => request.log(printable(line));
  const { plan, gaps, doubts, names } = await planned(admin, { ...request, log });
  for (const line of planLines(plan, names, flags.partial === true, gaps.length > 0)) log(line);
  const isComplete = plan.conflicts.length + gaps.length + doubts + (plan.overdue?.length ?? 0) === 0;
  const amount = amountOf(plan.units);
  if (plan.units.length === 0) {
    log('There is nothing to put back.');
    return isComplete;
  }
  if (flags['dry-run'] === true) {
    log(`Would put back ${amount}.`);
    return isComplete;
  }
  if (flags.yes !== true) {
    // A pipe into a pager must not count as consent.
    if (!process.stdin.isTTY || !process.stdout.isTTY)
      throw usage(
        `nothing was changed, because there is no terminal to ask on. Add --yes to put back ${amount}`,
      );
    log(`This will put back ${amount}.`);
    if (!(await confirmed())) {
      log('Nothing was changed.');
      return false;
    }
  }
  const id = admin.beginCall();
  const [done, refused] = await applied(admin, id, plan.units);
  for (const [unit, reason] of refused) log(`Refused, so ${amountOf([unit])} did not go back: ${reason}`);
  log(`Put back ${amountOf(done)}.`);
  if (done.length > 0) log(undoCommand(engine, id, flags));
  return isComplete && refused.size === 0;
}

async function planned(
  admin: EngineAdmin,
  { engine, id, flags, openReader, log }: UndoRequest,
): Promise<Planned & { names: TableNames }> {
  const selection = new Selection(flags);
  if (id === undefined && flags.since === undefined) throw usage('give the id of a call, or --since');
  if (id !== undefined && (flags.since ?? flags.until ?? flags.command ?? flags.user) !== undefined)
    throw usage('an id names one call, and takes no --since, --until, --command or --user');
  const { tables } = await admin.schema();
  const names = new TableNames(tables);
  const except = (flags.except ?? []).map((table) => {
    const stored = names.stored(table);
    if (stored === undefined) throw usage(names.lacking(table));
    return stored;
  });
  // A read waits until a `clear` has deleted its rows, and only then does the archive have all of them.
  for (const { name } of tables) await admin.get(name, 0);
  const reader = await openReader();
  const isOpenEnded = id === undefined && flags.until === undefined;
  const planFrom = async (since: number, ids: ReadonlySet<string>): Promise<Planned> => {
    let hasChosen = false;
    const isChosen = (call: Call): boolean => {
      // A period alone selects neither Coterie's own work nor an earlier undo.
      const isNamed = call.command === flags.command || !isOwnWork(call);
      const isOne = ids.has(call.id) || (id === undefined && isNamed && selection.includes(call));
      hasChosen ||= isOne;
      return isOne;
    };
    const gaps: Gap[] = [];
    const onGap = (gap: Gap): void => {
      // A call of one transaction cannot have begun in an earlier gap.
      if (id === undefined || hasChosen || gap.to >= startOfRepair(id)) gaps.push(gap);
    };
    let doubts = 0;
    let latest = 0;
    /** A node of 0.1.11 may have deleted the rows of these tables on behalf of a chosen call. */
    const cleared = new Set<string | undefined>();
    const look = (change: Change): void => {
      const { time, command, writes, shiftMs = 0 } = change;
      if (shiftMs < 0 && isOpenEnded && latest > time) throw aheadOf(time, latest);
      if (isChosen(change)) {
        latest = Math.max(latest, time);
        for (const table of change.cleared) if (!except.includes(table)) cleared.add(table);
      } else if (command === UNNAMED) {
        const mayBeSelected = id === undefined && selection.mayInclude(change);
        if (writes.some(({ table }) => mayBeSelected || cleared.has(table))) doubts++;
      }
    };
    async function* changes(): AsyncGenerator<Change[], void> {
      for await (const batch of changesSince(reader, engine, since, onGap)) {
        batch.forEach(look);
        yield batch;
      }
    }
    const plan = await admin.planUndo(changes(), isChosen, { partial: flags.partial, except });
    const now = Date.now();
    if (isOpenEnded && selection.since <= now && latest > now + MAX_LEAD_MS) throw aheadOf(now, latest);
    return { plan, gaps, doubts };
  };
  let found = await planFrom(selection.since, new Set(id === undefined ? [] : [id]));
  // An import or a bulk repair is undone as a whole, even if it began before the period.
  const earlier = found.plan.calls
    .map((call) => call.id)
    .filter((each) => startOfRepair(each) < selection.since);
  if (earlier.length > 0)
    found = await planFrom(Math.min(...earlier.map(startOfRepair)) - MAX_SKEW_MS, new Set(earlier));
  if (id === undefined) log(`Looking at the calls ${selection.period}.`);
  for (const gap of found.gaps) log(gapText(gap));
  if (found.doubts > 0) log(unnamedText(found.doubts));
  if (found.plan.calls.length > 0) return { ...found, names };
  throw usage(
    `the archive has no ${id === undefined ? 'such call' : `call ${id}`} that has changed anything`,
  );
}

/** A period without an end would include all calls with a time that is ahead, however long ago they ran. */
function aheadOf(moment: number, callTime: number): Error {
  return usage(
    `the time of the engine was ahead: a call that ran before ${momentText(moment)} has the time ${momentText(callTime)}, so it may be older than the period. Take --since and --until from "coterie changes", or add --until latest to include such calls`,
  );
}

function isOwnWork({ command }: Call): boolean {
  return command.startsWith('$') && command !== '$repair';
}

/** The id of an import, a bulk repair or an undo contains the time at which it began. */
function startOfRepair(id: string): number {
  const [, time] = /^r([0-9a-z]+)\./.exec(id) ?? [];
  return time === undefined ? Infinity : parseInt(time, 36);
}

function* planLines(
  plan: UndoPlan,
  names: TableNames,
  isPartial: boolean,
  hasGaps: boolean,
): Generator<string, void> {
  const { calls, conflicts, units, stayingTimers, overdue = [] } = plan;
  yield `Found ${counted(calls.length, 'call')}:`;
  yield* someOf(calls, callText);
  const rows = units.flat().filter(({ table }) => table !== undefined);
  if (rows.length > 0) yield 'These rows go back:';
  yield* someOf(rows, (row) => rowText(row, names));
  const staying = new Set(conflicts.map(({ call }) => call)).size;
  if (staying > 0 && isPartial) yield 'These rows or fields stay, because later calls have changed them:';
  else if (staying > 0)
    yield `Leaving ${counted(staying, 'call')} alone, because later calls have changed the same rows:`;
  const unknown = hasGaps ? 'a call that the archive lacks' : 'a call that has only just run';
  for (const { call, row, fields, by } of conflicts) {
    yield `  ${callText(call)}`;
    const later = by === undefined ? unknown : callText(by);
    yield `    ${rowName(row, names)}${fields ? ` (${fields.join(', ')})` : ''} was changed since by ${later}`;
  }
  if (staying > 0 && !isPartial)
    yield '--partial puts back the other rows and fields, and --except leaves out a table.';
  if (overdue.length > 0) {
    yield `Leaving ${rowsText(overdue.length)} deleted that would expire again at once:`;
    yield* someOf(overdue, (row) => rowName(row, names));
    yield 'Correct or remove the "expires" of the table first, or undo the call that has set the time, which takes back the expiry too.';
  }
  if (stayingTimers.length > 0) yield `Cannot take back ${counted(stayingTimers.length, 'timer')}:`;
  for (const { timer, command, state } of stayingTimers)
    yield `  ${timer} (${command}) ${TIMER_STATES[state]}`;
}

function* someOf<T>(items: readonly T[], textOf: (item: T) => string): Generator<string, void> {
  for (const item of items.slice(0, SHOWN)) yield `  ${textOf(item)}`;
  if (items.length > SHOWN) yield `  and ${items.length - SHOWN} more`;
}

async function applied(
  admin: EngineAdmin,
  id: string,
  units: readonly Unit[],
): Promise<[Unit[], Map<Unit, string>]> {
  using progress = new Progress();
  const total = units.flat().length;
  const run = new UndoRun(admin, id, (written) => progress.show(written, written / total));
  try {
    return [run.done, await run.apply(units)];
  } catch (error) {
    if (!(error instanceof CoterieError)) throw error;
    throw new CoterieError(error.code, error.message + rerunAdvice(error, run.written, 'changed'));
  }
}

function amountOf(units: readonly Unit[]): string {
  const all = units.flat();
  const timers = all.filter(({ table }) => table === undefined).length;
  return `${rowsText(all.length - timers)}${timers > 0 ? ` and ${counted(timers, 'timer')}` : ''}`;
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
