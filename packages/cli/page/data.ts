import { byId, replace, setText } from './element.js';
import { Pager } from './pager.js';
import { Reader } from './reader.js';
import { Table } from './table.js';
import type { EngineData } from './update.js';

/** The rows and jobs of the engines with tables. The URL says which of them the view shows. */
export class DataView {
  private readonly engine = byId<HTMLSelectElement>('data-engine');
  private readonly view = byId<HTMLSelectElement>('data-view');
  private readonly by = byId<HTMLSelectElement>('data-by');
  private readonly value = byId<HTMLInputElement>('data-value');
  private readonly table = new Table('data-table');
  private readonly pager = new Pager(byId('data-table'), (step) => this.turn(step));
  readonly reader = new Reader<EngineData>(byId('data-status'), (data) => this.draw(data));
  private query = new URLSearchParams();
  /** The cursor of each page up to the one after the page that is shown. */
  private cursors = [''];
  private page = 0;
  private wanted = 0;

  constructor() {
    const { engine, view, by, value } = this;
    engine.addEventListener('change', () => this.choose({ engine: engine.value }));
    view.addEventListener('change', () => this.choose({ engine: engine.value, view: view.value }));
    byId('data-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.choose({ engine: engine.value, view: view.value, by: by.value, value: value.value });
    });
    byId('data-refresh').addEventListener('click', () => void this.reader.read());
  }

  /** @param query what follows the question mark in the URL's fragment */
  open(query: string): void {
    this.query = new URLSearchParams(query);
    this.value.value = this.query.get('value') ?? '';
    this.page = this.wanted = 0;
    byId<HTMLAnchorElement>('data-link').hash = location.hash;
    // The rows of one table must never stand under the name of another.
    this.table.show([], []);
    this.pager.show('', false, false);
    setText(byId('data-note'), '');
    void this.reader.begin(`data?${this.query}`);
  }

  private choose(choice: Record<string, string>): void {
    const query = new URLSearchParams(Object.entries(choice).filter(([, text]) => text !== ''));
    history.pushState(null, '', `#data?${query}`);
    this.open(`${query}`);
  }

  private turn(step: number): Promise<void> {
    this.wanted = this.page + step;
    return this.reader.read(`data?${this.query}&after=${encodeURIComponent(this.cursors[this.wanted]!)}`);
  }

  private draw({ engines, engine, views, view, fields, columns, cells, next, missing }: EngineData): void {
    const { query } = this;
    this.page = this.wanted;
    this.cursors[this.page + 1] = next ?? '';
    const named = (id: string) => ({ id, title: id });
    offer(this.engine, engines.map(named), engine);
    offer(this.view, views, view);
    offer(this.by, [{ id: '', title: 'Key' }, ...fields.map(named)], query.get('by') ?? '');
    byId<HTMLFieldSetElement>('data-search').disabled = !view.startsWith('table.');
    this.table.show(
      columns.map((name) => ({ name })),
      cells,
    );
    this.pager.show(`Page ${this.page + 1}`, this.page > 0, next !== undefined);
    const none = query.has('value')
      ? 'No row has exactly this value. Find needs the whole key or field, as the table shows it.'
      : 'There are none.';
    const empty = next === undefined ? none : 'There are none so far. Next continues the search.';
    setText(byId('data-note'), cells.length === 0 && missing === undefined ? empty : '');
  }
}

function offer(select: HTMLSelectElement, options: EngineData['views'], chosen: string): void {
  replace(select, ...options.map(({ id, title }) => new Option(title, id)));
  select.value = chosen;
}
