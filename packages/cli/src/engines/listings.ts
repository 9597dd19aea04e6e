import { printable } from '@coterie/cli-kit';
import type {
  EngineAdmin,
  EngineInspector,
  InspectedPage,
  InspectedTimer,
  PageRequest,
  TableRow,
} from '@coterie/sdk/define';
import { valueOfWord } from '../data/words.js';
import { textOf, usage } from './defined-engine.js';

/** A page of an engine's data, and the same as text for the terminal and the dashboard. */
export interface Listing extends InspectedPage<unknown> {
  readonly columns: readonly string[];
  readonly cells: readonly (readonly string[])[];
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

/** The words of a key, or of indexed fields by their names. */
export type Search = { readonly key: string } | { readonly where: ReadonlyMap<string, string> };

/** Words are read as JSON first. If that finds nothing, they may be strings, such as a postal code. */
export async function listFound(
  admin: EngineAdmin,
  table: string,
  search: Search,
  request: PageRequest,
): Promise<Listing> {
  const find = async (read: (word: string) => unknown): Promise<InspectedPage<TableRow>> => {
    if ('key' in search) return { items: [(await admin.get(table, await read(search.key))) ?? []].flat() };
    const where = await Promise.all(
      Array.from(search.where, async ([field, word]) => [field, await read(word)] as const),
    );
    return admin.find(table, Object.fromEntries(where), request);
  };
  // No key is null, and none is a number that would be rounded.
  const page = await find(async (word) =>
    /^-?\d{16,}$/.test(word) && !Number.isSafeInteger(Number(word))
      ? word
      : ((await valueOfWord(word)) ?? word),
  );
  return rowListing(page.items.length > 0 ? page : await find((word) => word));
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
    columns: ['Timer', 'Due', 'Call'],
    cells: page.items.map((each) => [`${each.timer}`, timeOf(each.due), callOf(each)]),
  };
}

export async function listFailing(inspector: EngineInspector, request: PageRequest): Promise<Listing> {
  const page = await inspector.failingActions(request);
  return {
    ...page,
    columns: ['Timer', 'Attempts', 'Failing since', 'Next attempt', 'Action', 'Error'],
    cells: page.items.map((each) => [
      `${each.timer}`,
      `${each.attempts}`,
      timeOf(each.since),
      timeOf(each.due),
      callOf(each),
      printable(each.error),
    ]),
  };
}

function callOf({ name, args }: InspectedTimer): string {
  return `${printable(name)}(${args.map((arg) => textOf(arg, true)).join(', ')})`;
}

/** A timer can be set beyond the range of a Date. */
function timeOf(time: Date): string {
  return Number.isNaN(time.getTime()) ? 'never' : time.toISOString().replace(/\.\d+Z$/, 'Z');
}
