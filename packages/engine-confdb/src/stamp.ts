/** The version of a map. It decides where there is no quorum provider, and so no epochs. */
export interface Stamp {
  /** The sequence of the last ring with quorum in which the map was; 0 if there was none. */
  readonly quorateIn: number;
  /** The number of changes since the map was empty. */
  readonly changes: number;
}

export function isNewer(a: Stamp, b: Stamp): boolean {
  return a.quorateIn === b.quorateIn ? a.changes > b.changes : a.quorateIn > b.quorateIn;
}

export function newerOf<S extends Stamp>(one: S, other: S): S {
  return isNewer(other, one) ? other : one;
}
