/** The order that the settings `after` give to programs. */
export class StartOrder {
  /** Each name follows those that it waits for. Names that wait for a cycle are missing. */
  readonly names: readonly string[];
  private readonly dependents = new Map<string, string[]>();

  /** Sorts with Kahn's algorithm. Ignores unknown names in `after`. */
  constructor(sections: readonly { readonly name: string; readonly after?: readonly string[] }[]) {
    for (const { name } of sections) this.dependents.set(name, []);
    const pending = new Map<string, number>();
    for (const { name, after = [] } of sections) {
      const known = after.filter((other) => this.dependents.has(other));
      for (const other of known) this.dependents.get(other)!.push(name);
      pending.set(name, known.length);
    }
    const names = [...pending.keys()].filter((name) => pending.get(name) === 0);
    for (const name of names) {
      for (const dependent of this.dependentsOf(name)) {
        pending.set(dependent, pending.get(dependent)! - 1);
        if (pending.get(dependent) === 0) names.push(dependent);
      }
    }
    this.names = names;
  }

  dependentsOf(name: string): readonly string[] {
    return this.dependents.get(name) ?? [];
  }

  /** Calls `stop` for each name when it has resolved for all dependents. Returns these promises by name. */
  inReverse(stop: (name: string) => Promise<void>): Map<string, Promise<void>> {
    const stops = new Map<string, Promise<void>>();
    for (const name of this.names.toReversed()) {
      const before = this.dependentsOf(name).map((dependent) => stops.get(dependent)!);
      stops.set(name, before.length === 0 ? stop(name) : Promise.all(before).then(() => stop(name)));
    }
    return stops;
  }
}
