/**
 * `customers-main.js URL TOKEN` orders five times a second until its standard input ends: each time on a new connection, and
 * without a retry. Then it prints the {@link Tally}.
 */
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

export interface Tally {
  /** The numbers of the confirmed orders. */
  readonly orders: string[];
  readonly failures: string[];
  /** Milliseconds of the slowest request. */
  slowest: number;
}

const INTERVAL_MS = 200;
const TIMEOUT_MS = 10_000;

const [url, token] = process.argv.slice(2);
const tally: Tally = { orders: [], failures: [], slowest: 0 };

async function order(): Promise<void> {
  const began = performance.now();
  const headers = { authorization: `Bearer ${token}` };
  const options = { method: 'POST', headers, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  try {
    const sent = request(`${url}/api/shop/order`, options).end('["tea", 1]');
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body}`);
    tally.orders.push(JSON.parse(body) as string);
  } catch (error) {
    tally.failures.push(`${new Date().toISOString()} ${String(error)}`);
  }
  tally.slowest = Math.max(tally.slowest, Math.round(performance.now() - began));
}

const requests = [order()];
const timer = setInterval(() => requests.push(order()), INTERVAL_MS);
await text(process.stdin);
clearInterval(timer);
await Promise.all(requests);
console.log(JSON.stringify(tally));
