import { byId, setText } from './element.js';
import { moment } from './numbers.js';
import { show } from './table.js';
import type { Listing } from './update.js';

/** Rows that a browser shows without delay. */
const MOST = 500;

/** The database of the node: read when the user opens the view or asks for it, and searched here. */
export class DatabaseView {
  private listing: Listing | undefined;
  private readonly words = byId<HTMLInputElement>('words');
  private readonly note = byId('database-note');

  constructor() {
    this.words.addEventListener('input', () => this.search());
    byId('search').addEventListener('submit', (event) => {
      event.preventDefault();
      void this.read();
    });
  }

  open(): void {
    if (this.listing === undefined) void this.read();
  }

  private async read(): Promise<void> {
    setText(this.note, 'Reading…');
    try {
      const response = await fetch('database');
      if (!response.ok) throw new Error(await response.text());
      this.listing = (await response.json()) as Listing;
      this.search();
    } catch (error) {
      setText(this.note, `Cannot read the database: ${(error as Error).message}`);
    }
  }

  private search(): void {
    if (this.listing === undefined) return;
    const { at, keys, more } = this.listing;
    const words = this.words.value.toLowerCase().split(/\s+/).filter(Boolean);
    const found = keys.filter(({ key, value }) => {
      const text = `${key} ${value}`.toLowerCase();
      return words.every((word) => text.includes(word));
    });
    show(
      byId('keys'),
      [{ name: 'Key' }, { name: 'Type' }, { name: 'Value' }],
      found.slice(0, MOST).map(({ key, type, value }) => [key, { text: type, tone: 'quiet' }, value]),
    );
    const count = `${found.length} of ${keys.length}${more ? ' or more' : ''} keys`;
    const shown = found.length > MOST ? `, showing the first ${MOST}` : '';
    setText(this.note, `${count}${shown}. Read at ${moment(at)}.`);
  }
}
