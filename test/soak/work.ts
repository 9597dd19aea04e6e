/** One round of each kind of work on the engine. A round asserts what it can know. */
import assert from 'node:assert/strict';
import { randomInt, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { EngineClient } from '@coterie/sdk/define';
import { ACCOUNTS, NOTE_LIFETIME_MS, type plugin } from './engine.js';

export type Client = EngineClient<typeof plugin>;

export const TIMEOUT_MS = 10_000;
/** The default of 24 hours would let the keys grow for the whole run, as it is meant to. */
const KEY_LIFETIME_MS = 60_000;

/** Makes transfers one at a time, and so knows how many of them the engine must have. */
export class Writer {
  /** The transfers that the engine has confirmed, and those that it may have run beyond them. */
  private confirmed = 0;
  private uncertain = 0;

  constructor(private readonly name: string) {}

  async transfer(client: Client): Promise<void> {
    await this.send(client, this.arguments());
  }

  /** Sends one call through two clients, which have to get the same answer. */
  async transferTwice(first: Client, second: Client): Promise<void> {
    const idempotencyExpires = Math.round(performance.timeOrigin + performance.now()) + KEY_LIFETIME_MS;
    const key = { idempotencyKey: randomUUID(), idempotencyExpires };
    const args = this.arguments();
    const answer = await this.send(first.withOptions(key), args);
    assert.equal(await second.withOptions(key).transfer(...args), answer, 'a repeated call has run again');
  }

  /** @param client has to see the writer's transfers: it has made them, or is linearizable */
  async verify(client: Client): Promise<void> {
    const least = this.confirmed;
    this.check(await client.transfers(this.name), least);
  }

  private async send(client: Client, args: Parameters<Client['transfer']>): Promise<number> {
    this.uncertain++;
    const count = await client.transfer(...args).catch((error: { mayHaveTakenEffect?: boolean }) => {
      if (error.mayHaveTakenEffect === false) this.uncertain--;
      throw error;
    });
    this.check(count, this.confirmed + 1);
    this.uncertain -= count - this.confirmed;
    return (this.confirmed = count);
  }

  private check(count: number, least: number): void {
    const most = this.confirmed + this.uncertain;
    assert.ok(count >= least, `${this.name} has lost a write: ${count} transfers, and not ${least}`);
    assert.ok(count <= most, `${this.name} has a duplicate: ${count} transfers, and not ${most}`);
  }

  private arguments(): Parameters<Client['transfer']> {
    return [this.name, randomInt(ACCOUNTS), randomInt(ACCOUNTS), randomInt(1000)];
  }
}

export async function checkBalance(client: Client): Promise<void> {
  assert.equal(await client.balance(), 0, 'the accounts do not add up');
}

/** Inserts and updates a row with a new key and a varying size. Half of the rows are deleted here, and the others by their timers. */
export async function churn(client: Client): Promise<void> {
  const [id, owner] = [randomUUID(), randomUUID()];
  const text = (): string => 'x'.repeat(randomInt(2 ** randomInt(4, 14)));
  const began = performance.now();
  await client.post(id, randomUUID(), text());
  await client.edit(id, owner, text());
  const { exists, indexed } = await client.note(id, owner);
  assert.equal(indexed, exists, 'the index differs from its table');
  assert.ok(exists || performance.now() - began > NOTE_LIFETIME_MS / 2, 'an acknowledged row is missing');
  if (randomInt(2) === 0) return;
  await client.remove(id);
  assert.deepEqual(await client.note(id, owner), { exists: false, indexed: false });
}

/** Every fourth action fails at its first attempt. */
export function scheduleAction(client: Client): Promise<void> {
  return client.schedule(randomUUID(), randomInt(4) === 0 ? 1 : 0);
}

/** Opens a watch, and closes it after three results. */
export async function watch(client: Client): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const seen: number[] = [];
  for await (const transfers of client.withOptions({ signal }).traffic.watch(randomUUID())) {
    assert.ok(transfers >= (seen.at(-1) ?? 0), `a watch has gone back from ${seen.at(-1)} to ${transfers}`);
    if (seen.push(transfers) === 3) return;
  }
  assert.fail('a watch has ended by itself');
}

/** Adds a listener, and removes it after one event. */
export async function listen(client: Client): Promise<void> {
  const events = new EventTarget();
  const stop = client.on('transferred', () => events.dispatchEvent(new Event('heard')));
  await once(events, 'heard', { signal: AbortSignal.timeout(TIMEOUT_MS) }).finally(stop);
}
