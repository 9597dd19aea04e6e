import { byId, element } from './element.js';
import { Pager } from './pager.js';

const PAGE_ROWS = 100;
/** A longer text shows only this many characters until the user expands it. */
const FOLDED_CHARS = 300;
const DATE = /(\d{4}-\d\d-\d\dT[\d:.]{8,12}Z)/;
const graphemes = new Intl.Segmenter();

export interface Cell {
  readonly text: string;
  readonly tone?: 'good' | 'bad' | 'quiet';
  /** What the pointer shows. */
  readonly title?: string;
}

export interface Column {
  readonly name: string;
  readonly number?: boolean;
}

type Rows = readonly (readonly (Cell | string)[])[];

/** The whole text of each cell. */
const texts = new WeakMap<Element, string>();

/**
 * Shows rows, a page at a time. It keeps the elements and only changes texts, so that a selection stays and a screen
 * reader is not disturbed each second. The first cell of a row is its header.
 */
export class Table {
  private readonly table: HTMLTableElement;
  private readonly pager: Pager;
  private columns: readonly Column[] = [];
  private rows: Rows = [];
  private page = 0;

  constructor(id: string) {
    this.table = byId(id);
    this.pager = new Pager(this.table, (to) => {
      const pages = { First: 0, Previous: this.page - 1, Next: this.page + 1, Last: Infinity };
      this.show(this.columns, this.rows, pages[to]);
    });
  }

  show(columns: readonly Column[], rows: Rows, page = this.page): void {
    const { table } = this;
    this.columns = columns;
    this.rows = rows;
    this.page = Math.max(0, Math.min(page, Math.ceil(rows.length / PAGE_ROWS) - 1));
    const from = this.page * PAGE_ROWS;
    const to = Math.min(from + PAGE_ROWS, rows.length);
    const head = rows.length === 0 ? [] : [columns.map(({ name }) => name)];
    fill(table.tHead ?? table.createTHead(), columns, head, () => 'col');
    const body = table.tBodies[0] ?? table.createTBody();
    fill(body, columns, rows.slice(from, to), (i) => (i === 0 ? 'row' : undefined));
    this.pager.show(`${from + 1} to ${to} of ${rows.length}`, from > 0, to < rows.length);
  }
}

function fill(
  section: HTMLTableSectionElement,
  columns: readonly Column[],
  rows: Rows,
  scope: (column: number) => string | undefined,
): void {
  while (section.rows.length > rows.length) section.deleteRow(-1);
  rows.forEach((cells, i) => {
    const row = section.rows[i] ?? section.insertRow();
    while (row.cells.length > cells.length) row.deleteCell(-1);
    cells.forEach((given, j) => {
      const cell = row.cells[j] ?? row.appendChild(makeCell(scope(j)));
      const { text, tone = '', title = '' } = typeof given === 'string' ? { text: given } : given;
      if (texts.get(cell) !== text) cell.replaceChildren(...folded(text));
      texts.set(cell, text);
      const className = [columns[j]?.number ? 'number' : '', tone].join(' ').trim();
      if (cell.className !== className) cell.className = className;
      if (cell.title !== title) cell.title = title;
    });
  });
}

function folded(text: string): (Node | string)[] {
  if (text.length <= FOLDED_CHARS) return withWholeDates(text);
  const cut = graphemes.segment(text).containing(FOLDED_CHARS)!.index;
  const shown = element('span');
  const button = element('button', '', 'fold');
  const expand = (whole: boolean): void => {
    shown.replaceChildren(...withWholeDates(whole ? text : `${text.slice(0, cut)}…`));
    button.textContent = whole ? 'Show less' : 'Show all';
    button.onclick = () => expand(!whole);
  };
  expand(false);
  return [shown, button];
}

/** A browser would break a date at its hyphens, or wherever another column leaves too little room. */
function withWholeDates(text: string): (Node | string)[] {
  return text.split(DATE).map((part, i) => (i % 2 === 0 ? part : element('time', part)));
}

function makeCell(scope: string | undefined): HTMLTableCellElement {
  if (scope === undefined) return document.createElement('td');
  const header = document.createElement('th');
  header.scope = scope;
  return header;
}
