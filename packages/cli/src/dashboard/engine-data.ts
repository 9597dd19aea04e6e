import { readKeys } from '@coterie/engine-confdb/internal';
import type {
  EngineAdmin,
  EngineInspector,
  InspectedPage,
  InspectedTimer,
  TableRow,
} from '@coterie/sdk/define';
import type { EngineData } from '../../page/update.js';
import { valueOfWord } from '../data/words.js';
import { administering, inspecting } from '../engines/defined-engine.js';
import { listFailing, listTimers } from '../engines/listings.js';
import { rowColumns } from './row-columns.js';
import { keyShownAs } from './shown-key.js';

/** An engine with tables has this counter and `errors` from its start. Its sizes appear only after the first write. */
const CONFLICTS = /^stats\.([^.]+)\.conflicts$/;
const TABLE = 'table.';
const PAGE_ITEMS = 50;
/** The pages of timers that one request searches for jobs. Its cursor continues the search. */
const SEARCHED_PAGES = 400;

type Cells = Pick<EngineData, 'columns' | 'cells' | 'next'>;

/**
 * One page of the view `table.NAME`, `waiting`, `running` or `failing` of an engine. Each defaults to the first one.
 * `value` searches a table, by its key or by the field `by`.
 */
export async function readEngineData(runDir: string, query: URLSearchParams): Promise<EngineData> {
  const counters = await readKeys(runDir, ['stats.']);
  const engines = [...counters.keys()]
    .flatMap((key) => CONFLICTS.exec(key)?.[1] ?? [])
    .filter((name) => counters.has(`stats.${name}.errors`))
    .sort();
  const engine = query.get('engine') || (engines[0] ?? '');
  const empty = { at: Date.now(), engines, engine, views: [], view: '', fields: [], columns: [], cells: [] };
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
    const after = query.get('after') ?? '';
    const withCells = ({ columns, cells, next }: Cells) => ({ ...empty, views, view, columns, cells, next });
    if (!views.some(({ id }) => id === view))
      return { ...empty, views, missing: `The engine has no table "${table}".` };
    if (view === 'failing') return withCells(await listFailing(inspector, { after }));
    if (view === 'waiting' || view === 'running') return withCells(await listJobs(inspector, view, after));
    const value = query.get('value');
    const { items, next } = await (value
      ? administering(engine, runDir, (admin) => find(admin, table, query.get('by'), value, after), {
          stale: true,
        })
      : inspector.rows(table, { after }));
    const fields = [...new Set((await inspector.indexes(table)).map(([first]) => first!))];
    return { ...withCells({ ...rowColumns(items), next }), fields };
  });
}

/** Reads the text as the page shows a key, or else as JSON. If that finds nothing, it may be a string without quotes. */
async function find(
  admin: EngineAdmin,
  table: string,
  field: string | null,
  text: string,
  after: string,
): Promise<InspectedPage<TableRow>> {
  const look = async (value: unknown): Promise<InspectedPage<TableRow>> =>
    field
      ? admin.find(table, { [field]: value }, { after })
      : { items: [(await admin.get(table, value)) ?? []].flat() };
  const value = keyShownAs(text) ?? (await valueOfWord(text).catch(() => undefined)) ?? text;
  const page = await look(value);
  return page.items.length > 0 || value === text ? page : look(text);
}

/** A running job is stored among the timers, usually behind all that wait. */
async function listJobs(
  inspector: EngineInspector,
  state: InspectedTimer['state'],
  after: string,
): Promise<Cells> {
  const cells: Cells['cells'][number][] = [];
  for (let pages = 1; ; pages++) {
    const { columns, next, ...page } = await listTimers(inspector, { after, limit: PAGE_ITEMS });
    cells.push(...page.cells.filter((_, at) => (page.items[at] as InspectedTimer).state === state));
    if (next === undefined || cells.length >= PAGE_ITEMS || pages === SEARCHED_PAGES)
      return { columns, cells, next };
    after = next;
  }
}
