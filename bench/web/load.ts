import { setTimeout as sleep } from 'node:timers/promises';
import type { Site, User } from '@coterie/test-support/web/site';

const USERS = 30;
const PAGES = 20;

/** Thirty users. One request in five changes the session, and the others read a cached page. */
export class Load {
  private readonly users = Array.from({ length: USERS }, (_, at) => ({ name: `user ${at}`, sent: at }));

  constructor(private readonly site: Site) {}

  /** An open loop, until `end` settles. Returns the milliseconds of each request. */
  async paced(perSecond: number, end: Promise<unknown>): Promise<number[]> {
    const requests: Promise<number>[] = [];
    const began = performance.now();
    const running = whilePending(end);
    while (running()) {
      const sent = performance.now();
      // The offset keeps a user from always meeting the same replica.
      const user = this.users[(requests.length + Math.floor(requests.length / USERS)) % USERS]!;
      const request = this.request(user).then(() => performance.now() - sent);
      request.catch(() => undefined);
      const delay = began + (requests.push(request) * 1000) / perSecond - performance.now();
      if (delay > 0) await sleep(delay);
    }
    await end;
    return Promise.all(requests);
  }

  /** Each user sends its next request at once. Returns the requests a second. */
  async full(ms: number): Promise<number> {
    const began = performance.now();
    let count = 0;
    await Promise.all(
      this.users.map(async (user) => {
        for (; performance.now() < began + ms; count++) await this.request(user);
      }),
    );
    return (count * 1000) / (performance.now() - began);
  }

  private async request(user: User & { sent: number; login?: Promise<unknown> }): Promise<void> {
    if (user.login === undefined) return void (await (user.login = this.site.send(user, 'POST /login')));
    await user.login;
    const route = ++user.sent % 5 === 0 ? 'POST /cart' : `GET /pages/${user.sent % PAGES}`;
    const { status, body } = await this.site.send(user, route);
    if (status !== 200) throw new Error(`${route}: ${status} ${body}`);
  }
}

function whilePending(promise: Promise<unknown>): () => boolean {
  let isPending = true;
  void Promise.allSettled([promise]).then(() => (isPending = false));
  return () => isPending;
}
