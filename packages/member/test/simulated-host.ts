/* A host for discovery, with its own clock, network interfaces, UDP sockets and DNS. Nothing reaches a real network. */
import assert from 'node:assert/strict';
import dgram from 'node:dgram';
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { isIP } from 'node:net';
import os from 'node:os';
import timers from 'node:timers/promises';
import { hostNames } from '@coterie/sdk/transport';

interface Timer {
  at: number;
  readonly run: () => void;
  readonly interval?: number;
}

interface Packet {
  readonly bytes: Buffer;
  readonly port: number;
  readonly address: string;
}

export class SimulatedHost {
  now = 1_000_000;
  /** The time of day. */
  wall = 5000;
  addresses: readonly string[] = [];
  /** The source address of the route to other hosts. Undefined if there is no route. */
  route: string | undefined;
  /** The addresses behind every name, the error of each look-up, or undefined if DNS does not answer. */
  dns: readonly string[] | Error | undefined = [];
  lookUps = 0;
  isPortTaken = false;
  readonly sockets = new Set<SimulatedSocket>();
  readonly timers = new Set<Timer>();
  readonly sent: Packet[] = [];
  private readonly originals: [object, object][] = [];

  /** Replaces the functions of Node.js until the host is disposed of. */
  constructor() {
    const replace = (object: object, functions: Record<string, (...args: never[]) => unknown>): void => {
      // The mocks of `node:test` record a stack trace for each call, which would make the tests several times slower.
      for (const name of Object.keys(functions))
        this.originals.push([object, { [name]: Reflect.get(object, name) as unknown }]);
      Object.assign(object, functions);
    };
    const clear = (timer: Timer): boolean => this.timers.delete(timer);
    replace(globalThis, {
      setTimeout: (run: () => void, ms: number) => this.start({ at: this.now + ms, run }),
      setInterval: (run: () => void, ms: number) => this.start({ at: this.now + ms, run, interval: ms }),
      clearTimeout: clear,
      clearInterval: clear,
    });
    replace(timers, { setTimeout: this.sleep.bind(this) });
    replace(performance, { now: () => this.now });
    replace(Date, { now: () => this.wall });
    replace(os, { networkInterfaces: () => ({ eth0: this.addresses.map((address) => ({ address })) }) });
    replace(dgram, { createSocket: (type: string) => new SimulatedSocket(this, type) });
    replace(hostNames, { lookUp: () => ({ addresses: this.lookUp() }) });
    syncBuiltinESMExports();
  }

  [Symbol.dispose](): void {
    for (const [object, original] of this.originals) Object.assign(object, original);
    syncBuiltinESMExports();
  }

  /** Runs the timers that are due within `ms`, and the promises that wait for them. */
  async pass(ms: number): Promise<void> {
    const end = this.now + ms;
    for (;;) {
      await timers.setImmediate();
      const [next] = [...this.timers].sort((a, b) => a.at - b.at);
      if (next === undefined || next.at > end) break;
      this.now = Math.max(this.now, next.at);
      if (next.interval === undefined) this.timers.delete(next);
      else next.at = this.now + next.interval;
      next.run();
    }
    this.now = end;
  }

  receive(bytes: Buffer, address: string): void {
    for (const socket of this.sockets) socket.emit('message', bytes, { address });
  }

  private start(timer: Timer): Timer {
    this.timers.add(timer);
    return timer;
  }

  private sleep(ms: number, _: undefined, { signal }: { signal?: AbortSignal } = {}): Promise<void> {
    return new Promise((resolve, reject) => {
      const abort = (): void => (this.timers.delete(timer), reject(new Error('aborted')));
      const run = (): void => (signal?.removeEventListener('abort', abort), resolve());
      const timer = this.start({ at: this.now + ms, run });
      if (signal?.aborted) abort();
      else signal?.addEventListener('abort', abort);
    });
  }

  private async lookUp(): Promise<readonly string[]> {
    this.lookUps++;
    if (this.dns instanceof Error) throw this.dns;
    return this.dns ?? new Promise(() => undefined);
  }
}

class SimulatedSocket extends EventEmitter {
  bound: { address?: string; port?: number; exclusive?: boolean } = {};

  constructor(
    private readonly host: SimulatedHost,
    private readonly type: string,
  ) {
    super();
    host.sockets.add(this);
  }

  bind(options: typeof this.bound): this {
    // In a worker of `node:cluster`, the socket would otherwise be shared with the other workers.
    assert.equal(options.exclusive, true);
    this.bound = options;
    const { address } = options;
    this.report(address === undefined || (this.fits(address) && !this.host.isPortTaken), 'listening');
    return this;
  }

  /** As in Node.js, the default is the loopback address. */
  connect(_port: number, address = '127.0.0.1'): void {
    this.report(this.fits(address) && this.host.route !== undefined, 'connect');
  }

  address(): object {
    return { address: this.host.route };
  }

  send(bytes: Buffer, port: number, address: string, sent: () => void): void {
    // A datagram is lost if its socket is closed before the callback.
    process.nextTick(() => {
      if (this.host.sockets.has(this)) this.host.sent.push({ bytes, port, address });
      sent();
    });
  }

  close(closed?: () => void): void {
    this.host.sockets.delete(this);
    closed?.();
  }

  private fits(address: string): boolean {
    return this.type === `udp${isIP(address)}`;
  }

  private report(succeeds: boolean, event: string): void {
    queueMicrotask(() => (succeeds ? this.emit(event) : this.emit('error', new Error('refused'))));
  }
}
