import { CALL_TIMEOUT_MS } from './limits.js';
import { Refusal } from './problem.js';
import { USER_TURN } from './refusals.js';

interface Waiter {
  readonly timer: NodeJS.Timeout;
  readonly resume: () => void;
}

/**
 * Lets each end user have only a few calls in a shared client, so that the calls of others do not queue behind
 * hundreds.
 */
export class UserTurns {
  private readonly users = new Map<string, { running: number; readonly waiting: Set<Waiter> }>();

  constructor(private readonly window: number) {}

  /** Whether a further call of this user would have to wait for its turn. */
  isFull(id: string): boolean {
    return this.users.get(id)?.running === this.window;
  }

  /** @throws Refusal if the call's turn does not come in time */
  async run<T>(id: string, call: () => Promise<T>): Promise<T> {
    const user = this.users.get(id) ?? { running: 0, waiting: new Set() };
    this.users.set(id, user);
    if (user.running < this.window) user.running++;
    else await turnIn(user.waiting);
    try {
      return await call();
    } finally {
      const [next] = user.waiting;
      if (next !== undefined) next.resume();
      else if (--user.running === 0) this.users.delete(id);
    }
  }
}

function turnIn(waiting: Set<Waiter>): Promise<void> {
  return new Promise((resolve, reject) => {
    const expire = (): void => {
      waiting.delete(waiter);
      reject(
        new Refusal(
          429,
          "the user's earlier calls take too long",
          { 'retry-after': '1' },
          'COTERIE_E_HTTP_UNAVAILABLE',
        ).for(USER_TURN),
      );
    };
    const resume = (): void => {
      waiting.delete(waiter);
      clearTimeout(waiter.timer);
      resolve();
    };
    const waiter: Waiter = { timer: setTimeout(expire, CALL_TIMEOUT_MS), resume };
    waiting.add(waiter);
  });
}
