/** Each of these differs from the present in the year, the month, the day of the week and the hour. */
const SHIFTS_MS = [-9_797, 9_893, 20_011, 33_333].map((hours) => hours * 3_600_000 + 1_234_567);
const RANDOM_VALUES = [0, 1 - Number.EPSILON, 0.3, 0.6];
/** Bounds the wait for the next millisecond, because a test may have stopped the clock. */
const MAX_CLOCK_READS = 100_000;

/**
 * Returns what the synchronous function `evaluate` gives at other times, and with other random numbers. That reveals a
 * value such as today's date, on which two ordinary calls would agree.
 */
export function atOtherMoments<T>(evaluate: () => T): T[] {
  // Code that holds the original `Date.now` sees no shift.
  for (let reads = 0, start = Date.now(); reads < MAX_CLOCK_READS && Date.now() === start;) reads++;
  const [RealDate, realRandom] = [Date, Math.random];
  try {
    return SHIFTS_MS.map((shift, at) => {
      const now = (): number => RealDate.now() + shift;
      const ShiftedDate = new Proxy(RealDate, {
        apply: () => new RealDate(now()).toString(),
        construct: (_, args, target) =>
          Reflect.construct(RealDate, args.length > 0 ? args : [now()], target) as Date,
        get: (_, key) => (key === 'now' ? now : (Reflect.get(RealDate, key) as unknown)),
      });
      Reflect.set(globalThis, 'Date', ShiftedDate);
      // A loop that draws until it has a new number must end, so only the first draws are extreme.
      let draws = 0;
      Reflect.set(Math, 'random', () => (draws++ < 1000 ? RANDOM_VALUES[at] : realRandom()));
      return evaluate();
    });
  } finally {
    Reflect.set(globalThis, 'Date', RealDate);
    Reflect.set(Math, 'random', realRandom);
  }
}
