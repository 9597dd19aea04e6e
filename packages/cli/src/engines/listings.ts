import { printable } from '@coterie/cli-kit';
import type { EngineInspector, InspectedPage, InspectedTimer, PageRequest } from '@coterie/sdk/define';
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
  const page = await inspector.rows(table, request);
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
