import assert from 'node:assert/strict';
import net from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { pretending } from '@coterie/test-support/pretend';
import { Relays } from '../dist/relay.js';

/** One end of a connection. The test plays the other end. */
class End extends Duplex {
  received = '';
  hangUps = 0;

  override _read(): void {}

  override _write(chunk: Buffer, _: string, done: () => void): void {
    this.received += chunk.toString();
    done();
  }

  destroySoon(): void {
    this.destroy();
  }

  async hangUp(): Promise<void> {
    this.hangUps++;
    this.destroy();
  }
}

describe("The relay between a program and another process's node", () => {
  const pretend = pretending();
  let relays: Relays;
  let sockets: End[];
  let timers: Map<() => void, number>;

  async function settled(): Promise<void> {
    for (let turn = 0; turn < 3; turn++) await setImmediate();
  }

  async function greeted(leases: boolean): Promise<{ client: End; socket: End; added: Promise<boolean> }> {
    const client = new End();
    const added = relays.add(client as never, leases);
    client.push('hello');
    await settled();
    return { client, socket: sockets.at(-1)!, added };
  }

  async function connected(leases: boolean): Promise<{ client: End; socket: End }> {
    const ends = await greeted(leases);
    ends.socket.push('welcome');
    await settled();
    assert.equal(await Promise.race([ends.added, Promise.resolve('pending')]), true);
    return ends;
  }

  beforeEach(() => {
    [relays, sockets, timers] = [new Relays('socket'), [], new Map()];
    pretend(net, { connect: () => sockets[sockets.push(new End()) - 1] });
    pretend(globalThis, {
      setTimeout: (expire: () => void, ms: number) => (timers.set(expire, ms), expire),
      clearTimeout: (expire: () => void) => timers.delete(expire),
    });
  });

  it('passes all bytes on in both directions', async () => {
    const { client, socket } = await connected(false);
    client.push(' request');
    socket.push(' response');
    await settled();
    assert.deepEqual([socket.received, client.received], ['hello request', 'welcome response']);
  });

  it('closes each end at once when the other one closes or fails, and then forgets both', async () => {
    const [first, second] = [await connected(true), await connected(true)];
    first.client.destroy(new Error('failed'));
    second.socket.destroy(new Error('failed'));
    await settled();
    assert.deepEqual([first.socket.destroyed, second.client.destroyed], [true, true]);
    await relays.hangUp();
    assert.deepEqual([first.client.hangUps, second.client.hangUps, timers.size], [0, 0, 0]);
  });

  it('hangs up on all clients at once, but keeps a connection with locks open for the lock-delay', async () => {
    const [holder, other] = [await connected(true), await connected(false)];
    let hasEnded = false;
    void relays.hangUp().then(() => (hasEnded = true));
    await settled();
    assert.deepEqual([holder.client.hangUps, other.client.hangUps, other.socket.destroyed], [1, 1, true]);
    assert.deepEqual([holder.socket.destroyed, hasEnded, [...timers.values()]], [false, false, [200]]);
    for (const expire of timers.keys()) expire();
    await settled();
    assert.deepEqual([holder.socket.destroyed, hasEnded, timers.size], [true, true, 0]);
  });

  it('leaves a client its greeting for the next node if this one does not answer, or answers too late', async () => {
    for (const isLate of [false, true]) {
      const { client, socket, added } = await greeted(true);
      if (isLate) await relays.hangUp().then(() => socket.push('welcome'));
      else socket.destroy();
      await settled();
      assert.equal(await Promise.race([added, Promise.resolve('pending')]), false);
      assert.deepEqual([socket.destroyed, client.destroyed, String(client.read())], [true, false, 'hello']);
    }
  });

  it('does not connect a client that has closed before its greeting', async () => {
    const client = new End();
    const early = relays.add(client as never, true);
    client.destroy();
    await settled();
    const late = relays.add(client as never, true);
    await settled();
    for (const added of [early, late])
      assert.equal(await Promise.race([added, Promise.resolve('pending')]), false);
    assert.deepEqual(sockets, []);
  });
});
