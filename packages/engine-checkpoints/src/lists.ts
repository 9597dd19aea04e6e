import type { Client, Infer } from '@coterie/sdk';
import { text, type Section } from './state-entry.js';
import type { Table, Watcher } from './table.js';
import { CHANGE_EVENT, Change, ChangeKind, Entry, MAX_PIECE } from './wire.js';

const MAX_LISTS = 64;
const NOTHING = new Uint8Array(0);

interface List {
  readonly table: Table;
  readonly sections: readonly Section[];
  next: number;
  /** Undefined if the program does not watch the table. */
  readonly watcher: Watcher | undefined;
}

/** The lists that a program reads, and what it watches. */
export class Lists {
  private readonly all = new Map<number, List>();
  private last = 0;

  constructor(private readonly client: Client) {}

  /** Begins a list of the entries whose keys start with `prefix`. Returns undefined if the program has too many. */
  begin(
    table: Table,
    prefix: Uint8Array,
    watch: boolean,
  ): Infer<typeof import('./wire.js').Listed> | undefined {
    if (this.all.size === MAX_LISTS) return undefined;
    const list = ++this.last;
    const start = text(prefix);
    const found = [...table.sections.values()];
    const sections = start === '' ? found : found.filter(({ key }) => key.startsWith(start));
    const watcher = watch ? this.watcher(list, start) : undefined;
    if (watcher !== undefined) table.watchers.add(watcher);
    this.all.set(list, { table, sections, next: 0, watcher });
    return { list, entries: sections.length };
  }

  /** The next entries: one at least, unless that was all. Returns undefined if there is no such list. */
  next(id: number): readonly Infer<typeof Entry>[] | undefined {
    const list = this.all.get(id);
    if (list === undefined) return undefined;
    const entries: Infer<typeof Entry>[] = [];
    for (let room = MAX_PIECE; list.next < list.sections.length;) {
      const section = present(list, list.sections[list.next]!);
      if (section !== undefined) {
        const entry = entryOf(section);
        room -= Entry.size(entry);
        if (room < 0 && entries.length > 0) break;
        entries.push(entry);
      }
      list.next++;
    }
    return entries;
  }

  /** Returns false if there is no such list. */
  end(id: number): boolean {
    const list = this.all.get(id);
    if (list?.watcher !== undefined) list.table.watchers.delete(list.watcher);
    return this.all.delete(id);
  }

  endAll(table?: Table): void {
    for (const [id, list] of this.all) if (table === undefined || list.table === table) this.end(id);
  }

  private watcher(list: number, start: string): Watcher {
    return (key, section) => {
      if (!key.startsWith(start)) return;
      const kind = section === undefined ? ChangeKind.deleted : ChangeKind.set;
      const about = section === undefined ? GONE : entryOf(section);
      this.client.dispatch(CHANGE_EVENT, Change, { ...about, key: Buffer.from(key, 'latin1'), list, kind });
    };
  }
}

const GONE = { version: 0, expires: 0, updated: 0, size: 0, data: NOTHING };

/** A program that watches gets all entries as they were at the beginning, because the changes since then follow. */
function present({ table, watcher }: List, section: Section): Section | undefined {
  return watcher === undefined ? table.sections.get(section.key) : section;
}

function entryOf({ key, version, expires, updated, value }: Section): Infer<typeof Entry> {
  const data = value.length > MAX_PIECE ? NOTHING : value;
  return { version, expires, updated, size: value.length, key: Buffer.from(key, 'latin1'), data };
}
