import type { LinePage, LinesWanted } from '@coterie/sdk';
import { HistoryPages, type HistoryStore } from '@coterie/sdk/history';

/** The number of parts, and the characters after which a new one begins. */
const PARTS = 4;
const SIZE = 64 * 1024;

/** The recent history of a node that has no folder for it. */
export class MemoryHistory implements HistoryStore {
  private readonly parts = new Map<number, string>();
  private readonly pages = new HistoryPages({
    numbers: () => Promise.resolve([...this.parts.keys()]),
    content: (number) => Promise.resolve(Buffer.from(this.parts.get(number) ?? '')),
  });
  private newest = 1;
  private head = '';

  begin(line: string): void {
    this.head = line;
    this.add(line);
  }

  add(line: string): void {
    let part = this.parts.get(this.newest) ?? '';
    if (part.length > SIZE) {
      part = line === this.head ? '' : `${this.head}\n`;
      this.parts.delete(++this.newest - PARTS);
    }
    this.parts.set(this.newest, `${part}${line}\n`);
  }

  read(wanted: LinesWanted, bytes: number): Promise<LinePage> {
    return this.pages.read(wanted, bytes);
  }
}
