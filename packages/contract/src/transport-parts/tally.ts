/**
 * Counters in one array, in the order of their names. An addon can count into the same memory. Add new names at the
 * end of the list: the addon knows the first ones by position.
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

  /** The result of `Transport.counters`. */
  snapshot(): ReadonlyMap<string, number> {
    return new Map([...this.places].map(([name, place]) => [name, this.values[place]!]));
  }
}
