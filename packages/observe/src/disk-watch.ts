import type { Clock } from '@coterie/contract';
import type { RingIdStore } from '@coterie/totem';

/** Share of the token timeout that the disk may take unreported. */
const SLOW = 0.2;

/**
 * The same ring ids, but reports how long the ring had to wait for a slow disk.
 * @param token returns the token timeout in milliseconds
 */
export function watchDisk(
  ids: RingIdStore,
  clock: Clock,
  token: () => number,
  slow: (time: number) => void,
): RingIdStore {
  return {
    load: () => ids.load(),
    prepare: (sequence) => ids.prepare(sequence),
    reserve: (sequence, done) => {
      const asked = clock.now();
      ids.reserve(sequence, (error) => {
        const time = clock.now() - asked;
        if (time > SLOW * token()) slow(time);
        done(error);
      });
    },
  };
}
