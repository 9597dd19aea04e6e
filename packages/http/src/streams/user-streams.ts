import { unauthorised } from '../access/authenticator.js';
import { Refusal } from '../problem.js';
import type { ServedEngine } from '../served-engine.js';

type End = (reason: unknown) => void;

/** The streams of each end user on this node, so that a logout on any node can end them. */
export class UserStreams {
  private readonly byUser = new Map<string, Set<End>>();
  /** A listener keeps the program running, so there is one only while users have streams. */
  private stopListening: (() => void) | undefined;

  constructor(private readonly engine: ServedEngine) {}

  /** Returns the function that removes the stream. */
  add(user: string, end: End): () => void {
    const own = this.byUser.get(user) ?? new Set();
    this.byUser.set(user, own.add(end));
    this.stopListening ??= this.engine.onStreamsEnded(
      (id) => this.end([id], unauthorised("the user's streams were ended")),
      () => this.end([...this.byUser.keys()], new Refusal(503, 'a logout may have been missed')),
    );
    return () => {
      if (!own.delete(end) || own.size > 0) return;
      this.byUser.delete(user);
      if (this.byUser.size > 0) return;
      this.stopListening?.();
      this.stopListening = undefined;
    };
  }

  private end(users: readonly string[], reason: Refusal): void {
    for (const user of users) for (const end of this.byUser.get(user) ?? []) end(reason);
  }
}
