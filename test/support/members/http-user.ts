/* An end user of a deployment's HTTP server, on plain requests. */
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { NAME } from './deployment.js';

export const SECRET = 'a-secret-that-only-this-test-knows-0123456789';

export function jwtOf(sub: string): string {
  const parts = [{ alg: 'HS256' }, { sub, iss: 'login', aud: NAME, exp: 2 ** 32 }];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${createHmac('sha256', SECRET).update(signed).digest('base64url')}`;
}

export class User {
  /** 0 stands for a lost connection. */
  readonly statuses = new Set<number>();
  private readonly agent = new Agent({ keepAlive: true });
  private readonly authorization: string;

  constructor(
    private readonly url: string,
    id: string,
    readonly isRunning: () => boolean,
  ) {
    this.authorization = `Bearer ${jwtOf(id)}`;
  }

  /** Resolves with the unread response. */
  async send(path: string, body: string | Buffer, accept = '*/*'): Promise<IncomingMessage | undefined> {
    const headers = { authorization: this.authorization, accept };
    const sent = request(`${this.url}/${NAME}/${path}`, { method: 'POST', headers, agent: this.agent });
    sent.on('error', () => undefined).end(body);
    const [response] = (await once(sent, 'response').catch(() => [])) as [IncomingMessage?];
    this.statuses.add(response?.statusCode ?? 0);
    return response?.on('error', () => undefined);
  }

  /** Returns whether the call has succeeded. */
  async call(path: string, body: string | Buffer): Promise<boolean> {
    const response = await this.send(path, body);
    await response?.toArray().catch(() => undefined);
    return response?.statusCode === 200;
  }

  /** Keeps so many of these requests underway. A refusal is followed by a pause, as `Retry-After` asks. */
  async repeat(count: number, step: (at: number) => Promise<boolean>): Promise<void> {
    const loop = async (at: number): Promise<void> => {
      while (this.isRunning()) if (!(await step(at))) await sleep(1000 * (0.5 + Math.random()));
    };
    await Promise.all(Array.from({ length: count }, (_, at) => loop(at)));
  }
}
