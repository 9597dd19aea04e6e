import { byId, replace, setText } from './element.js';
import { Pager, type Turn } from './pager.js';
import { Reader } from './reader.js';
import { Table } from './table.js';
import type { EngineData } from './update.js';

/** The earlier cursors that a request carries. The nearest one may leave no room for a whole page. */
const HINTS = 2;

/** The rows and jobs of the engines with tables. The URL says which of them the view shows. */
export class DataView {
  private readonly engine = byId<HTMLSelectElement>('data-engine');
  private readonly view = byId<HTMLSelectElement>('data-view');
  private readonly by = byId<HTMLSelectElement>('data-by');
  private readonly value = byId<HTMLInputElement>('data-value');
  private readonly link = byId<HTMLAnchorElement>('data-link');
  private readonly table = new Table('data-table');
  private readonly pager = new Pager(byId('data-table'), (to) => this.turn(to));
  readonly reader = new Reader<EngineData>(byId('data-status'), (data) => this.draw(data));
  /** The listing, without its page. */
  private query = new URLSearchParams();
  /** The known cursors before the page that is shown, in their order. */
  private earlier: readonly string[] = [];
  private page: Pick<EngineData, 'after' | 'next' | 'marks'> = { after: '', marks: [] };
  /** The field in "Find by". The URL has it only after a search. */
  private field = '';

  constructor() {
    const { engine, view, by, value } = this;
    engine.addEventListener('change', () => this.choose({ engine: engine.value }));
    view.addEventListener('change', () => this.choose({ engine: engine.value, view: view.value }));
    by.addEventListener('change', () => (this.field = by.value));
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
    this.field = this.query.get('by') ?? '';
    this.page = { after: this.query.get('after') ?? '', marks: [] };
    this.query.delete('after');
    if (this.link.hash !== location.hash) this.earlier = [];
    this.link.hash = location.hash;
    // The rows of one table must never stand under the name of another.
    this.table.show([], []);
    // If the cursor in the URL is damaged, no rows arrive, and First is the way out.
    this.pager.show('', false, false, this.page.after !== '');
    setText(byId('data-note'), '');
    void this.reader.begin(`data?${query}`);
  }

  private choose(choice: Record<string, string>): void {
    const query = new URLSearchParams(Object.entries(choice).filter(([, text]) => text !== ''));
    history.pushState(null, '', `#data?${query}`);
    this.open(`${query}`);
  }

  private turn(to: Turn): Promise<void> {
    const { after, next, marks } = this.page;
    const hints = this.earlier.slice(-HINTS).map((cursor) => ['earlier', cursor]);
    const urls = {
      First: this.urlOf(''),
      Previous: this.urlOf(after, ['turn', 'previous'], ...hints, ...marks.map((mark) => ['shown', mark])),
      Next: this.urlOf(next),
      Last: this.urlOf(after, ['turn', 'last'], ...hints),
    };
    return this.reader.begin(urls[to]);
  }

  private urlOf(after = '', ...more: string[][]): string {
    return `data?${new URLSearchParams([...this.query, ...(after === '' ? [] : [['after', after]]), ...more])}`;
  }

  /** Keeps the page in the URL and in the tab's link, so that a reload and a return to the tab show it again. */
  private remember(data: EngineData): void {
    const { after, earlier } = data;
    const known = [...this.earlier, this.page.after];
    // Next continues the known cursors. A search, or a refresh, begins at one of them, and replaces the later ones.
    const kept = after === this.page.next ? known.length : Math.max(0, known.indexOf(earlier[0] ?? after));
    this.earlier = [...new Set([...known.slice(0, kept), ...earlier])];
    this.page = data;
    this.reader.url = this.urlOf(after);
    // The user may have left the tab while the rows were read.
    const isOpen = location.hash === this.link.hash;
    this.link.hash = this.reader.url.replace(/\?$/, '');
    if (isOpen) history.replaceState(null, '', this.link.hash);
  }

  private draw(data: EngineData): void {
    const { engines, engine, views, view, fields, columns, cells, next, missing } = data;
    // An engine may be missing only while its daemon starts.
    if (missing === undefined) this.remember(data);
    const named = (id: string) => ({ id, title: id });
    offer(this.engine, engines.map(named), engine);
    offer(this.view, views, view);
    offer(this.by, [{ id: '', title: 'Key' }, ...fields.map(named)], this.field);
    byId<HTMLFieldSetElement>('data-search').disabled = !view.startsWith('table.');
    this.table.show(
      columns.map((name) => ({ name })),
      cells,
    );
    this.pager.show('', data.after !== '', next !== undefined);
    const none = this.query.has('value')
      ? 'No row has exactly this value. Find needs the whole key or field, as the table shows it.'
      : 'There are none.';
    const empty = next === undefined ? none : 'This part of the list has none. Next continues the search.';
    setText(byId('data-note'), cells.length === 0 && missing === undefined ? empty : '');
  }
}

function offer(select: HTMLSelectElement, options: EngineData['views'], chosen: string): void {
  replace(select, ...options.map(({ id, title }) => new Option(title, id)));
  select.value = chosen;
}
