import { readKeys } from '@coterie/engine-confdb/internal';
import type {
  EngineAdmin,
  EngineInspector,
  InspectedPage,
  InspectedTimer,
  PageRequest,
  TableRow,
} from '@coterie/sdk/define';
import type { EngineData } from '../../page/update.js';
import { valueOfWord } from '../data/words.js';
import { administering, inspecting, textOf } from '../engines/defined-engine.js';
import { listFailing, listTimers, type Listing } from '../engines/listings.js';
import { marksOf, PAGE_ITEMS, readPage, type KeyedPage, type Paged, type Wanted } from './paging.js';
import { rowColumns } from './row-columns.js';
import { keyShownAs } from './shown-key.js';

/** An engine with tables has this counter and `errors` from its start. Its sizes appear only after the first write. */
const CONFLICTS = /^stats\.([^.]+)\.conflicts$/;
const TABLE = 'table.';
/** The pages of timers that one request searches for jobs. Its cursor continues the search. */
const SEARCHED_PAGES = 400;

/**
 * One page of the view `table.NAME`, `waiting`, `running` or `failing` of an engine. Each defaults to the first one.
 * `value` searches a table, by its key or by the field `by`. `after`, `turn`, `shown` and `earlier` select the
 * page: see {@link Wanted}.
 * @param isWanted returns false once the browser has stopped waiting
 */
export async function readEngineData(
  runDir: string,
  query: URLSearchParams,
  isWanted: () => boolean,
): Promise<EngineData> {
  const counters = await readKeys(runDir, ['stats.']);
  const engines = [...counters.keys()]
    .flatMap((key) => CONFLICTS.exec(key)?.[1] ?? [])
    .filter((name) => counters.has(`stats.${name}.errors`))
    .sort();
  const engine = query.get('engine') || (engines[0] ?? '');
  const empty = {
    at: Date.now(),
    engines,
    engine,
    views: [],
    view: '',
    fields: [],
    columns: [],
    cells: [],
    after: '',
    earlier: [],
    marks: [],
  };
  if (!engines.includes(engine))
    return { ...empty, missing: `This node has no engine ${engine && `"${engine}" `}with tables.` };
  return inspecting(engine, runDir, async (inspector) => {
    const { tables, failingActions } = await inspector.overview();
    const views = [
      ...tables.map(({ name, rows }) => ({ id: TABLE + name, title: `${name} (${rows})` })),
      { id: 'waiting', title: 'Waiting jobs and timers' },
      { id: 'running', title: 'Running jobs' },
      { id: 'failing', title: `Failed jobs (${failingActions})` },
    ];
    const view = query.get('view') || views[0]!.id;
    const table = view.replace(TABLE, '');
    const paged = <P extends KeyedPage>(read: (request: PageRequest) => Promise<P>) =>
      readPage(
        (request) => (isWanted() ? read(request) : Promise.reject(new Error('The request was cancelled.'))),
        wantedBy(query),
      );
    const withCells = ({ page, after, earlier }: Paged<Listing & KeyedPage>) => ({
      ...empty,
      ...{ views, view, columns: page.columns, cells: page.cells },
      ...{ after, next: page.next, earlier, marks: marksOf(page) },
    });
    if (!views.some(({ id }) => id === view))
      return { ...empty, views, missing: `The engine has no table "${table}".` };
    if (view === 'failing')
      return withCells(
        await paged(async (request) => withKeys(await listFailing(inspector, request), ['Timer'])),
      );
    // A job moves in the order when its time changes.
    if (view === 'waiting' || view === 'running')
      return withCells(
        await paged(async (request) => withKeys(await listJobs(inspector, view, request), ['Timer', 'Due'])),
      );
    const value = query.get('value');
    const search = (admin: EngineAdmin, text: string) =>
      paged((request) => find(admin, table, query.get('by'), text, request).then(withRowKeys));
    const found = await (value
      ? administering(engine, runDir, (admin) => search(admin, value), { stale: true })
      : paged((request) => inspector.rows(table, request).then(withRowKeys)));
    const fields = [...new Set((await inspector.indexes(table)).map(([first]) => first!))];
    return { ...withCells({ ...found, page: { ...found.page, ...rowColumns(found.page.items) } }), fields };
  });
}

function wantedBy(query: URLSearchParams): Wanted {
  return {
    after: query.get('after') ?? '',
    turn: (['previous', 'last'] as const).find((turn) => turn === query.get('turn')),
    shown: query.getAll('shown'),
    earlier: query.getAll('earlier'),
  };
}

function withRowKeys(page: InspectedPage<TableRow>): InspectedPage<TableRow> & KeyedPage {
  return { ...page, keys: page.items.map(({ key }) => textOf(key, true)) };
}

/** @param names the columns that identify an item */
function withKeys(page: Listing, names: readonly string[]): Listing & KeyedPage {
  const keyOf = (cells: readonly string[]): string =>
    names.map((name) => cells[page.columns.indexOf(name)]).join();
  return { ...page, keys: page.cells.map(keyOf) };
}

/** Reads the text as the page shows a key, or else as JSON. If that finds nothing, it may be a string without quotes. */
async function find(
  admin: EngineAdmin,
  table: string,
  field: string | null,
  text: string,
  request: PageRequest,
): Promise<InspectedPage<TableRow>> {
  const look = async (value: unknown): Promise<InspectedPage<TableRow>> =>
    field
      ? admin.find(table, { [field]: value }, request)
      : { items: [(await admin.get(table, value)) ?? []].flat() };
  const value = keyShownAs(text) ?? (await valueOfWord(text).catch(() => undefined)) ?? text;
  const page = await look(value);
  return page.items.length > 0 || value === text ? page : look(text);
}

/** A running job is stored among the timers, usually behind all that wait. */
async function listJobs(
  inspector: EngineInspector,
  state: InspectedTimer['state'],
  { after, limit = PAGE_ITEMS }: PageRequest,
): Promise<Listing> {
  const cells: Listing['cells'][number][] = [];
  for (let pages = 1; ; pages++) {
    let page = await listTimers(inspector, { after, limit: Math.max(limit, PAGE_ITEMS) });
    const matches = () =>
      page.items.flatMap((item, at) => ((item as InspectedTimer).state === state ? at : []));
    // The cursor must point at the first job that does not fit.
    const surplus = matches()[limit - cells.length];
    if (surplus !== undefined) page = await listTimers(inspector, { after, limit: surplus });
    cells.push(...matches().map((at) => page.cells[at]!));
    if (page.next === undefined || cells.length >= limit || pages === SEARCHED_PAGES)
      return { ...page, items: cells, cells };
    after = page.next;
  }
}
