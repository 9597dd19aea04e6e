import type { Finding } from '@coterie/cli-kit';
import { time, type Keys } from './keys.js';

interface FormerTimeouts {
  readonly formerTimeoutsUntil?: string;
}

/** Reads the time until which a failover can take as long as before the timeouts were shortened. */
export function formerTimeouts(keys: Keys): FormerTimeouts {
  const formerTimeoutsUntil = time(keys, 'runtime.ring.former_timeouts_until');
  return formerTimeoutsUntil === undefined ? {} : { formerTimeoutsUntil };
}

/** This is no finding, because the wait ends by itself, and a rollout of the new timeouts waits for "All is well." */
export function formerTimeoutNotices({
  formerTimeoutsUntil: until,
}: FormerTimeouts): Pick<Finding, 'what' | 'hint'>[] {
  if (until === undefined) return [];
  return [
    {
      what: `Until ${until.replace(/\.\d+/, '')}, a failover can take as long as with the former timeouts.`,
      hint: 'The timeouts were shortened, but locks may still count on the longer ones. The wait ends by itself.',
    },
  ];
}
