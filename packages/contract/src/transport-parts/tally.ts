/**
 * A set of named counters that are stored in one array, in the order in which their names were given. A native addon
 * can increment counters in the same memory. Add new names only at the end of the list, because the addon identifies
 * its counters by position.
 */
export class Tally<Name extends string> {
  readonly values: Float64Array;
  private readonly places: ReadonlyMap<Name, number>;

  constructor(names: readonly Name[]) {
    this.values = new Float64Array(names.length);
    this.places = new Map(names.map((name, place) => [name, place]));
  }

  add(name: Name, amount = 1): void {
    this.values[this.places.get(name)!]! += amount;
  }

  get(name: Name): number {
    return this.values[this.places.get(name)!]!;
  }

  /** Returns the current values by name, in the form that `Transport.counters` returns. */
  snapshot(): ReadonlyMap<string, number> {
    return new Map([...this.places].map(([name, place]) => [name, this.values[place]!]));
  }
}
