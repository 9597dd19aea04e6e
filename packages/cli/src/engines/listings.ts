import { printable } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import type {
  EngineAdmin,
  EngineInspector,
  InspectedPage,
  InspectedTimer,
  PageRequest,
  TableRow,
} from '@coterie/sdk/define';
import { filterOf, type WordCondition } from '../data/filters.js';
import { soughtValue } from '../data/words.js';
import { textOf, usage } from './defined-engine.js';

/** A page of an engine's data, and the same as text for the terminal and the dashboard. */
export interface Listing extends InspectedPage<unknown> {
  readonly columns: readonly string[];
  readonly cells: readonly (readonly string[])[];
  /** Says how a filter was read, if it has found nothing and may have been meant differently. */
  readonly doubt?: string;
}

export async function listRows(
  inspector: EngineInspector,
  table: string,
  request: PageRequest,
): Promise<Listing> {
  const names = (await inspector.overview()).tables.map(({ name }) => name);
  if (!names.includes(table))
    throw usage(`there is no table "${table}"${names.length > 0 ? `, only ${names.join(', ')}` : ''}`);
  return rowListing(await inspector.rows(table, request));
}

/** The word of a key, or conditions with words for their values. */
export type Search = { readonly key: string } | { readonly where: Iterable<WordCondition> };

/** Words are read as JSON first. If no row equals that value, they may be strings, such as a postal code. */
export async function listFound(
  admin: EngineAdmin,
  table: string,
  search: Search,
  request: PageRequest,
): Promise<Listing> {
  if ('key' in search) {
    const key = (await soughtValue(search.key)) ?? search.key;
    return rowListing({
      items: [(await admin.get(table, key)) ?? (await admin.get(table, search.key)) ?? []].flat(),
    });
  }
  const { conditions, isEmpty, doubt } = await filterOf(admin, table, search.where);
  const page = isEmpty ? { items: [] } : await admin.find(table, conditions, request);
  return { ...rowListing(page), ...(page.items.length === 0 && doubt !== undefined && { doubt }) };
}

export async function listUnfit(admin: EngineAdmin, table: string, request: PageRequest): Promise<Listing> {
  const page = await admin.unfit(table, request);
  return {
    ...page,
    columns: ['Key', 'Reason', 'Row'],
    cells: page.items.map(({ key, reason, row }) => [
      textOf(key, true),
      printable(reason),
      textOf(row, true),
    ]),
  };
}

function rowListing(page: InspectedPage<TableRow>): Listing {
  return {
    ...page,
    columns: ['Key', 'Row'],
    cells: page.items.map(({ key, row }) => [textOf(key, true), textOf(row, true)]),
  };
}

export async function listTimers(inspector: EngineInspector, request: PageRequest): Promise<Listing> {
  const page = await inspector.timers(request);
  return {
    ...page,
    columns: ['Timer', 'State', 'Due', 'Call'],
    cells: page.items.map((each) => [`${each.timer}`, stateOf(each), dueOf(each), callOf(each)]),
  };
}

export async function listFailing(inspector: EngineInspector, request: PageRequest): Promise<Listing> {
  const page = await inspector.failingActions(request);
  return {
    ...page,
    columns: ['Timer', 'State', 'Attempts', 'Failing since', 'Next attempt', 'Action', 'Error'],
    cells: page.items.map((each) => [
      `${each.timer}`,
      stateOf(each),
      `${each.attempts}`,
      timeOf(each.since),
      dueOf(each),
      callOf(each),
      printable(each.error),
    ]),
  };
}

/** The handlers that this node has run, with those that have taken the most time first. */
export async function listHandlers(engine: string, runDir: string): Promise<Listing> {
  const prefix = `stats.${engine}.`;
  const keys = await readKeys(runDir, [`${prefix}call.`, `${prefix}query.`]);
  const items = [...keys.keys()].flatMap((key) => {
    const [kind, name, what] = key.slice(prefix.length).split('.');
    if (what !== 'count') return [];
    const numberOf = (last: string): number =>
      Number(keys.get(`${prefix}${kind}.${name}.${last}`)?.value ?? 0);
    const [calls, errors, milliseconds] = [
      numberOf('count'),
      numberOf('errors'),
      numberOf('microseconds') / 1000,
    ];
    return calls === 0 ? [] : { name: name!, isQuery: kind === 'query', calls, errors, milliseconds };
  });
  items.sort((a, b) => b.milliseconds - a.milliseconds);
  return {
    items,
    columns: ['Handler', 'Calls', 'Errors', 'Mean ms', 'Total s'],
    cells: items.map(({ name, isQuery, calls, errors, milliseconds }) => [
      `${printable(name)}${isQuery ? ' (query)' : ''}`,
      `${calls}`,
      `${errors}`,
      (milliseconds / calls).toFixed(2),
      (milliseconds / 1000).toFixed(1),
    ]),
  };
}

function stateOf({ state, runningMs }: InspectedTimer): string {
  if (runningMs !== undefined) return `running for ${Math.floor(runningMs / 1000)} s`;
  return state === 'givenUp' ? 'given up' : state;
}

/** The time of a running job is only the end of its lease. */
function dueOf({ state, due }: InspectedTimer): string {
  return state === 'running' ? '-' : timeOf(due);
}

function callOf({ name, args }: InspectedTimer): string {
  return `${printable(name)}(${args.map((arg) => textOf(arg, true)).join(', ')})`;
}

/** A timer can be set beyond the range of a Date. */
function timeOf(time: Date): string {
  return Number.isNaN(time.getTime()) ? 'never' : time.toISOString().replace(/\.\d+Z$/, 'Z');
}
