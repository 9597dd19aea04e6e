import { byId, replace, setText } from './element.js';
import { Pager, type Turn } from './pager.js';
import { Reader } from './reader.js';
import { Table } from './table.js';
import type { EngineData, Place } from './update.js';

const START: Place = { position: 0, after: '' };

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
  /** The known places before the page that is shown, in their order. */
  private earlier: readonly Place[] = [];
  private place = START;
  private next: Place | undefined;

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
    for (const name of Object.keys(START)) this.query.delete(name);
    if (this.link.hash !== location.hash) this.earlier = [];
    this.link.hash = location.hash;
    // The rows of one table must never stand under the name of another.
    this.table.show([], []);
    this.pager.show('', false, false);
    setText(byId('data-note'), '');
    void this.reader.begin(`data?${query}`);
  }

  private choose(choice: Record<string, string>): void {
    const query = new URLSearchParams(Object.entries(choice).filter(([, text]) => text !== ''));
    history.pushState(null, '', `#data?${query}`);
    this.open(`${query}`);
  }

  private turn(to: Turn): Promise<void> {
    const urls = {
      First: this.urlOf(START),
      Previous: `${this.urlOf(this.earlier.at(-1))}&end=${this.place.position}`,
      Next: this.urlOf(this.next),
      Last: `${this.urlOf(this.next)}&end=Infinity`,
    };
    return this.reader.begin(urls[to]);
  }

  private urlOf({ position, after } = START): string {
    const page = after === '' ? [] : Object.entries({ position: `${position}`, after });
    return `data?${new URLSearchParams([...this.query, ...page])}`;
  }

  /** Keeps the page in the URL and in the tab's link, so that a reload and a return to the tab show it again. */
  private remember({ places, cells, next }: EngineData): void {
    this.place = places.at(-1) ?? START;
    const known = [
      ...this.earlier.filter(({ position }) => position < (places[0]?.position ?? 0)),
      ...places,
    ];
    this.earlier = known.filter(({ position }) => position < this.place.position);
    this.next =
      next === undefined ? undefined : { position: this.place.position + cells.length, after: next };
    this.reader.url = this.urlOf(this.place);
    // The user may have left the tab while the rows were read.
    const isOpen = location.hash === this.link.hash;
    this.link.hash = this.reader.url.replace(/\?$/, '');
    if (isOpen) history.replaceState(null, '', this.link.hash);
  }

  private draw(data: EngineData): void {
    const { engines, engine, views, view, fields, columns, cells, next, missing } = data;
    const { query } = this;
    // An engine may be missing only while its daemon starts.
    if (missing === undefined) this.remember(data);
    const named = (id: string) => ({ id, title: id });
    offer(this.engine, engines.map(named), engine);
    offer(this.view, views, view);
    offer(this.by, [{ id: '', title: 'Key' }, ...fields.map(named)], query.get('by') ?? '');
    byId<HTMLFieldSetElement>('data-search').disabled = !view.startsWith('table.');
    this.table.show(
      columns.map((name) => ({ name })),
      cells,
    );
    const { position, after } = this.place;
    const range = cells.length === 0 ? '' : `${position + 1} to ${position + cells.length}`;
    this.pager.show(range, missing === undefined && after !== '', next !== undefined);
    const none = query.has('value')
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
