import { BySession, type Session } from '@coterie/sdk';

/** Which sessions have which tables open, and how often. Tables are named by their ids. */
export class Openers {
  private readonly byTable = new Map<number, BySession<number>>();
  private readonly bySession = new BySession<Set<number>>();

  isOpen(table: number): boolean {
    return this.byTable.has(table);
  }

  /** Each session once for each time that it has opened the table. */
  of(table: number): Session[] {
    const all = [...(this.byTable.get(table) ?? [])];
    return all.flatMap(([session, times]) => Array<Session>(times).fill(session));
  }

  open(table: number, session: Session): void {
    const sessions = this.byTable.get(table) ?? new BySession();
    sessions.set(session, (sessions.get(session) ?? 0) + 1);
    this.byTable.set(table, sessions);
    this.bySession.set(session, (this.bySession.get(session) ?? new Set<number>()).add(table));
  }

  /** Undoes one {@link open}. Returns false if there was none. */
  close(table: number, session: Session): boolean {
    const sessions = this.byTable.get(table);
    const times = sessions?.get(session);
    if (times === undefined) return false;
    if (times > 1) sessions!.set(session, times - 1);
    else this.forget(table, session);
    return true;
  }

  /** Returns the tables that the ended sessions had open, in ascending order, which is the same on all members. */
  end(ended: (session: Session) => boolean, only?: Session): number[] {
    const left = new Set<number>();
    for (const [session, tables] of this.bySession.ended(ended, only))
      for (const table of tables) {
        left.add(table);
        this.forget(table, session);
      }
    return [...left].sort((a, b) => a - b);
  }

  clear(): void {
    this.byTable.clear();
    this.bySession.clear();
  }

  private forget(table: number, session: Session): void {
    const sessions = this.byTable.get(table)!;
    sessions.delete(session);
    if (sessions.size === 0) this.byTable.delete(table);
    const tables = this.bySession.get(session)!;
    tables.delete(table);
    if (tables.size === 0) this.bySession.delete(session);
  }
}
