import { byId, setText } from './element.js';
import { Reader } from './reader.js';
import { Table } from './table.js';
import type { Listing } from './update.js';

/** The database of the node: read when the user opens the view or asks for it, and searched here. */
export class DatabaseView {
  private keys: Listing['keys'] = [];
  private readonly words = byId<HTMLInputElement>('words');
  private readonly table = new Table('keys');
  readonly reader = new Reader<Listing>(byId('database-status'), ({ keys }) => {
    this.keys = keys;
    this.search();
  });

  constructor() {
    this.words.addEventListener('input', () => this.search(0));
    byId('search').addEventListener('submit', (event) => {
      event.preventDefault();
      this.open();
    });
  }

  open(): void {
    void this.reader.read('database');
  }

  private search(page?: number): void {
    const words = this.words.value.toLowerCase().split(/\s+/).filter(Boolean);
    const found = this.keys.filter(({ key, value }) => {
      const text = `${key} ${value}`.toLowerCase();
      return words.every((word) => text.includes(word));
    });
    this.table.show(
      [{ name: 'Key' }, { name: 'Type' }, { name: 'Value' }],
      found.map(({ key, type, value }) => [key, { text: type, tone: 'quiet' }, value]),
      page,
    );
    setText(byId('database-note'), `${found.length} of ${this.keys.length} keys.`);
  }
}
