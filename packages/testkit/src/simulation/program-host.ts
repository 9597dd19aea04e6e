import { CoterieError, CsError, type Codec, type Timer } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import type { ClientHost, Link, LinkListener } from '@coterie/sdk/define';
import type { Frame, SimulatedClient } from './client.js';
import type { EventQueue } from './event-queue.js';

export interface ProgramPorts {
  readonly schedule: EventQueue;
  /** Returns undefined if the node is down. */
  connect(): SimulatedClient | undefined;
  /** Called with the number of calls that wait. */
  waiting(calls: number): void;
  /** Returns the log of the program's node. */
  log(): readonly string[];
}

/** The number of ids that each simulation has given out. */
const callers = new WeakMap<EventQueue, number>();

/** Runs the real client of a defined engine on simulated connections and virtual time. */
export class ProgramHost implements ClientHost {
  constructor(private readonly ports: ProgramPorts) {}

  connect(listener: LinkListener): void {
    this.soon(() => {
      const client = this.ports.connect();
      if (client === undefined) return listener.ended(lost('the node is down'));
      const { refused, closed } = client;
      if (refused !== undefined)
        return listener.ended(new ServiceError('COTERIE_E_CLIENT_REFUSED', refused.error, refused.reason));
      if (closed !== undefined) return listener.ended(lost(closed));
      client.onClosed = () => this.soon(() => listener.ended(lost(client.closed!)));
      listener.opened(this.linkOf(client));
    });
  }

  now(): number {
    return this.ports.schedule.now;
  }

  soon(step: () => void): void {
    this.ports.schedule.after(0, step);
  }

  id(): string {
    const { schedule } = this.ports;
    const number = (callers.get(schedule) ?? 0) + 1;
    callers.set(schedule, number);
    return `program-${number}`;
  }

  waiting(calls: number): void {
    this.ports.waiting(calls);
  }

  /** An answer has no stack, so a failed test would not show where the handler's bug is. The node has logged that. */
  failed({ cause }: Error): void {
    if (!(cause instanceof Error)) return;
    const head = `${cause.name}: ${cause.message}\n`;
    const entry = this.ports.log().findLast((each) => each.includes(` threw: ${head}`));
    if (entry !== undefined) cause.stack = entry.slice(entry.indexOf(head));
  }

  timer(expire: () => void): Timer {
    let start: object | undefined;
    return {
      get running() {
        return start !== undefined;
      },
      start: (milliseconds) => {
        const own = (start = {});
        this.ports.schedule.after(milliseconds, () => {
          if (start !== own) return;
          start = undefined;
          expire();
        });
      },
      stop: () => (start = undefined),
    };
  }

  private linkOf(client: SimulatedClient): Link {
    const asked: ((error: number) => void)[] = [];
    const handlers = new Map<number, (body: DataView) => void>();
    client.onFrame = ({ kind, id, error, body }: Frame) =>
      kind === 'response' ? asked.shift()?.(error) : handlers.get(id)?.(body);
    return {
      send: (id, codec, value) => client.request(id, codec, value),
      ask: (id, codec, value, answered) => {
        asked.push(answered);
        client.request(id, codec, value);
      },
      on: (id, codec, handler) => void handlers.set(id, (body) => handler(decode(codec, body))),
      close: () => {
        // The daemon reads what was sent before, as from a socket.
        this.ports.schedule.after(1, () => client.disconnect());
        client.onFrame = () => undefined;
        return Promise.resolve();
      },
    };
  }
}

function decode<T>(codec: Codec<T>, body: DataView): T {
  const decoded = codec.decode(body, 0, body.byteLength);
  if (!decoded.ok) throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.LIBRARY, decoded.reason);
  return decoded.value;
}

function lost(why: string): CoterieError {
  return new CoterieError('COTERIE_E_CLIENT_LOST', `no connection: ${why}`);
}
