import { readKeys } from '@coterie/engine-confdb/internal';
import type { EngineData } from '../../page/update.js';
import { inspecting } from '../engines/defined-engine.js';
import { listFailing, listRows, listTimers } from '../engines/listings.js';

/** Only an engine with tables has this counter. */
const SIZE_KEY = /^stats\.([^.]+)\.data\.bytes$/;
const MAX_CELL_CHARS = 2000;

/** One page of the view `timers`, `failing` or `table.NAME` of an engine. Each defaults to the first one. */
export async function readEngineData(runDir: string, query: URLSearchParams): Promise<EngineData> {
  const engines = [...(await readKeys(runDir, ['stats.'])).keys()]
    .flatMap((key) => SIZE_KEY.exec(key)?.[1] ?? [])
    .sort();
  const engine = query.get('engine') || engines[0];
  if (engine === undefined) return { engines, engine: '', views: [], view: '', columns: [], cells: [] };
  return inspecting(engine, runDir, async (inspector) => {
    const { tables, failingActions } = await inspector.overview();
    const views = [
      ...tables.map(({ name, rows }) => ({ id: `table.${name}`, title: `${name} (${rows})` })),
      { id: 'timers', title: 'Timers' },
      { id: 'failing', title: `Failing actions (${failingActions})` },
    ];
    const view = query.get('view') || views[0]!.id;
    const page = { after: query.get('after') ?? '' };
    const { columns, cells, next } = await (view === 'timers'
      ? listTimers(inspector, page)
      : view === 'failing'
        ? listFailing(inspector, page)
        : listRows(inspector, view.replace('table.', ''), page));
    const shorten = (text: string): string =>
      text.length > MAX_CELL_CHARS ? `${text.slice(0, MAX_CELL_CHARS)}…` : text;
    return { engines, engine, views, view, columns, cells: cells.map((row) => row.map(shorten)), next };
  });
}
