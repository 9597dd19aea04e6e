/**
 * Knows whether the node has a client's subscription to events. A `listen` has no response, so the answer to a query
 * behind it is the proof. Until then a read of shared memory could precede an event that the node does not send yet.
 */
export class ListenBarrier {
  hasPassed = true;
  private names: readonly string[] = [];
  /** The queries that were sent since the last new name. */
  private readonly queries = new Set<number>();

  /** Called for each change of the subscription, and for each new link after {@link reset}. */
  listening(names: readonly string[]): void {
    if (names.some((name) => !this.names.includes(name))) {
      this.hasPassed = false;
      this.queries.clear();
    }
    this.names = names;
  }

  reset(): void {
    this.names = [];
  }

  asked(query: number): void {
    if (!this.hasPassed) this.queries.add(query);
  }

  answered(query: number): void {
    this.hasPassed ||= this.queries.has(query);
  }
}
