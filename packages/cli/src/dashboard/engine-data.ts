import { readKeys } from '@coterie/engine-confdb/internal';
import type { EngineData } from '../../page/update.js';
import { administering, inspecting } from '../engines/defined-engine.js';
import { listFailing, listFound, listRows, listTimers, type Listing } from '../engines/listings.js';
import { withFieldColumns } from './row-columns.js';

/** Only an engine with tables has this counter. */
const SIZE_KEY = /^stats\.([^.]+)\.data\.bytes$/;
const MAX_CELL_CHARS = 2000;

/**
 * One page of the view `timers`, `failing` or `table.NAME` of an engine. Each defaults to the first one. `value`
 * searches a table, by its key or by the field `by`.
 */
export async function readEngineData(runDir: string, query: URLSearchParams): Promise<EngineData> {
  const engines = [...(await readKeys(runDir, ['stats.'])).keys()]
    .flatMap((key) => SIZE_KEY.exec(key)?.[1] ?? [])
    .sort();
  const engine = query.get('engine') || engines[0];
  if (engine === undefined)
    return { engines, engine: '', views: [], view: '', fields: [], columns: [], cells: [] };
  return inspecting(engine, runDir, async (inspector) => {
    const { tables, failingActions } = await inspector.overview();
    const views = [
      ...tables.map(({ name, rows }) => ({ id: `table.${name}`, title: `${name} (${rows})` })),
      { id: 'timers', title: 'Timers' },
      { id: 'failing', title: `Failing actions (${failingActions})` },
    ];
    const view = query.get('view') || views[0]!.id;
    const page = { after: query.get('after') ?? '' };
    const table = view.startsWith('table.') ? view.replace('table.', '') : undefined;
    const by = query.get('by');
    const value = query.get('value');
    const search = value ? (by ? { where: new Map([[by, value]]) } : { key: value }) : undefined;
    const rows = (): Promise<Listing> =>
      search === undefined
        ? listRows(inspector, table ?? view, page)
        : administering(engine, runDir, (admin) => listFound(admin, table ?? view, search, page));
    const { columns, cells, next } = await (view === 'timers'
      ? listTimers(inspector, page)
      : view === 'failing'
        ? listFailing(inspector, page)
        : rows().then(withFieldColumns));
    const indexes = table === undefined ? [] : await inspector.indexes(table);
    const fields = [...new Set(indexes.map(([first]) => first!))];
    const shorten = (text: string): string =>
      text.length > MAX_CELL_CHARS ? `${text.slice(0, MAX_CELL_CHARS)}…` : text;
    return {
      engines,
      engine,
      views,
      view,
      fields,
      columns,
      cells: cells.map((row) => row.map(shorten)),
      next,
    };
  });
}
