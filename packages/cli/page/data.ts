import { byId, setText } from './element.js';
import { show } from './table.js';
import type { EngineData } from './update.js';

/** The rows, timers and failing actions of the engines with tables, read when the user asks for them. */
export class DataView {
  private readonly engine = byId<HTMLSelectElement>('data-engine');
  private readonly view = byId<HTMLSelectElement>('data-view');
  private readonly by = byId<HTMLSelectElement>('data-by');
  private readonly value = byId<HTMLInputElement>('data-value');
  private readonly previous = byId<HTMLButtonElement>('data-previous');
  private readonly next = byId<HTMLButtonElement>('data-next');
  /** Those that lead to this page, and the one behind it. */
  private cursors: readonly string[] = [];
  private following = '';
  /** What the pages are for, whatever has been typed since. */
  private search = { by: '', value: '' };
  private reads = 0;

  constructor() {
    this.engine.addEventListener('change', () => this.begin('', ''));
    this.view.addEventListener('change', () => this.begin(this.view.value, ''));
    byId('data-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.begin(this.view.value, this.value.value);
    });
    this.previous.addEventListener('click', () => void this.read(this.view.value, this.cursors.slice(0, -1)));
    this.next.addEventListener(
      'click',
      () => void this.read(this.view.value, [...this.cursors, this.following]),
    );
    byId('data-refresh').addEventListener('click', () => void this.read(this.view.value, this.cursors));
  }

  open(): void {
    if (this.reads === 0) void this.read('', []);
  }

  private begin(view: string, value: string): void {
    this.value.value = value;
    this.search = { by: this.by.value, value };
    void this.read(view, []);
  }

  private async read(view: string, cursors: readonly string[]): Promise<void> {
    const own = ++this.reads;
    try {
      const response = await fetch(
        `data?${new URLSearchParams({ engine: this.engine.value, view, ...this.search, after: cursors.at(-1) ?? '' })}`,
      );
      if (!response.ok) throw new Error(await response.text());
      const data = (await response.json()) as EngineData;
      if (own === this.reads) this.draw(data, cursors);
    } catch (error) {
      setText(byId('data-note'), `Cannot read the data: ${(error as Error).message}`);
    }
  }

  private draw(
    { engines, engine, views, view, fields, columns, cells, next }: EngineData,
    cursors: readonly string[],
  ): void {
    this.cursors = cursors;
    this.following = next ?? '';
    this.engine.replaceChildren(...engines.map((name) => new Option(name, name, false, name === engine)));
    this.view.replaceChildren(...views.map(({ id, title }) => new Option(title, id, false, id === view)));
    const by = this.by.value;
    this.by.replaceChildren(
      new Option('Key', ''),
      ...fields.map((field) => new Option(field, field, false, field === by)),
    );
    this.by.disabled =
      this.value.disabled =
      byId<HTMLButtonElement>('data-find').disabled =
        !view.startsWith('table.');
    this.previous.disabled = cursors.length === 0;
    this.next.disabled = next === undefined;
    show(
      byId('data-table'),
      columns.map((name) => ({ name })),
      cells,
    );
    const empty = engines.length === 0 ? 'No engine has data in tables.' : 'There are none.';
    setText(
      byId('data-note'),
      cells.length === 0 ? empty : `Page ${cursors.length + 1}, as this node has it.`,
    );
  }
}
