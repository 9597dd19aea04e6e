/** The state of the generator sfc32: four words. */
export type PrngState = [number, number, number, number];

/** Returns a number in [0, 1), with 53 random bits. */
export function nextRandom(state: PrngState): number {
  return ((nextUint32(state) >>> 5) * 2 ** 26 + (nextUint32(state) >>> 6)) / 2 ** 53;
}

/** Mixes in the random number of a message's sender. */
export function reseed(state: PrngState, seed: number): void {
  state[1] ^= seed;
  nextUint32(state);
}

function nextUint32(state: PrngState): number {
  const [a, b, c, counter] = state;
  const result = (a + b + counter) | 0;
  state[0] = b ^ (b >>> 9);
  state[1] = (c + (c << 3)) | 0;
  state[2] = (((c << 21) | (c >>> 11)) + result) | 0;
  state[3] = (counter + 1) | 0;
  return result;
}
