/* Many ordinary end users of one node. Their engine exposes a query `get(key)`. */
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import { remote } from '@coterie/http/client';
import type { Watchable } from '@coterie/sdk/define';
import { NAME, PATIENCE_MS } from './deployment.js';
import { jwtOf } from './http-user.js';

const AT_ONCE = 50;

export class Crowd implements AsyncDisposable {
  private readonly closers: (() => unknown)[] = [];
  private users = 0;

  /** @param ca the certificate of an HTTPS server, for plain streams */
  constructor(
    private readonly url: string,
    private readonly ca?: string,
  ) {}

  /** Adds users with one plain stream each, up to the first refusal. Returns how many have their first result. */
  addStreams(count: number): Promise<number> {
    return this.add(count, async (id) => {
      const headers = { authorization: `Bearer ${jwtOf(id)}`, accept: 'text/event-stream' };
      const sent = (this.ca === undefined ? http : https).get(`${this.url}/${NAME}/get?args=["${id}"]`, {
        headers,
        agent: false,
        ca: this.ca,
      });
      this.closers.push(() => sent.destroy());
      const [response] = (await once(sent, 'response')) as [http.IncomingMessage];
      sent.on('error', () => undefined);
      return response.resume().statusCode === 200;
    });
  }

  /** The same for users of `remote` with four watches each. */
  addClients(count: number): Promise<number> {
    return this.add(
      count,
      (id) =>
        new Promise((resolve, reject) => {
          const client = remote({ engine: NAME, urls: [this.url], token: jwtOf(id) });
          this.closers.push(() => client.close());
          const get = Reflect.get(client, 'get') as Watchable;
          // A client that is refused retries for ever.
          setTimeout(resolve, PATIENCE_MS, false).unref();
          Promise.all([1, 2, 3, 4].map((row) => get.watch(`${id}.${row}`).next())).then(
            () => resolve(true),
            reject,
          );
        }),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.closers.splice(0).map(async (close) => close()));
  }

  private async add(count: number, isServed: (id: string) => Promise<boolean>): Promise<number> {
    let served = 0;
    for (let asked = 0; asked < count && served === asked; asked += AT_ONCE) {
      const batch = Array.from({ length: Math.min(AT_ONCE, count - asked) }, () =>
        isServed(`user${this.users++}`),
      );
      served += (await Promise.all(batch)).filter(Boolean).length;
    }
    return served;
  }
}
