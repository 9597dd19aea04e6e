/** The state of the generator sfc32: four words. */
export type Dice = [number, number, number, number];

/** From 0 to below 1, with 53 random bits. */
export function roll(dice: Dice): number {
  return ((word(dice) >>> 5) * 2 ** 26 + (word(dice) >>> 6)) / 2 ** 53;
}

/** Mixes in the random number of a message's sender. */
export function stir(dice: Dice, seed: number): void {
  dice[1] ^= seed;
  word(dice);
}

function word(dice: Dice): number {
  const [a, b, c, counter] = dice;
  const result = (a + b + counter) | 0;
  dice[0] = b ^ (b >>> 9);
  dice[1] = (c + (c << 3)) | 0;
  dice[2] = (((c << 21) | (c >>> 11)) + result) | 0;
  dice[3] = (counter + 1) | 0;
  return result;
}
