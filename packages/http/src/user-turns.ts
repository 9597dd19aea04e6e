import { CALL_TIMEOUT_MS } from './limits.js';
import { overUserLimit } from './problem.js';
import { USER_TURN } from './refusals.js';

type Resume = () => void;

/**
 * Lets each end user have only a few calls in a shared client, so that the calls of others do not queue behind
 * hundreds.
 */
export class UserTurns {
  private readonly users = new Map<string, { running: number; readonly waiting: Set<Resume> }>();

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
      if (next !== undefined) next();
      else if (--user.running === 0) this.users.delete(id);
    }
  }
}

function turnIn(waiting: Set<Resume>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      waiting.delete(resume);
      reject(overUserLimit("the user's earlier calls take too long").for(USER_TURN));
    }, CALL_TIMEOUT_MS);
    const resume = (): void => {
      waiting.delete(resume);
      clearTimeout(timer);
      resolve();
    };
    waiting.add(resume);
  });
}
