import type { Session } from '../ports/sessions.js';

/**
 * A map whose keys are sessions. An engine that indexes its state with this map can find what an ended session owned
 * without scanning the whole state.
 */
export class BySession<T> {
  private readonly all = new Map<string, readonly [Session, T]>();

  get size(): number {
    return this.all.size;
  }

  get(session: Session): T | undefined {
    return this.all.get(keyOf(session))?.[1];
  }

  set(session: Session, value: T): void {
    this.all.set(keyOf(session), [session, value]);
  }

  delete(session: Session): void {
    this.all.delete(keyOf(session));
  }

  clear(): void {
    this.all.clear();
  }

  /**
   * Returns the entries of the sessions that have ended. Pass it the two arguments that a `Sessions.onEnd` listener
   * receives.
   */
  ended(ended: (session: Session) => boolean, only?: Session): (readonly [Session, T])[] {
    if (only === undefined) return [...this].filter(([session]) => ended(session));
    const entry = this.all.get(keyOf(only));
    return entry === undefined ? [] : [entry];
  }

  /** Iterates in insertion order. */
  [Symbol.iterator](): Iterator<readonly [Session, T]> {
    return this.all.values();
  }
}

function keyOf({ node, life, client }: Session): string {
  return `${node}.${life}.${client}`;
}
