const CODE = { code: 'COTERIE_E_ARGUMENT' } as const;

/** Creates a TypeError with the code COTERIE_E_ARGUMENT, for an argument of the wrong type or form. */
export function invalidArgument(message: string, options?: ErrorOptions): TypeError & typeof CODE {
  return Object.assign(new TypeError(message, options), CODE);
}

/** Creates a RangeError with the code COTERIE_E_ARGUMENT, for an argument that is too large or too small. */
export function argumentOutOfRange(message: string): RangeError & typeof CODE {
  return Object.assign(new RangeError(message), CODE);
}
