import type { Client, ClientRouter, Clock, Random, Timers } from '@coterie/contract';
import { LocalLink, type Soon, soonOn } from '@coterie/contract/client';
import type { ClientHost, LinkListener } from './host.js';
import { randomId } from './random-id.js';

interface Ports {
  readonly ClientRouter: ClientRouter;
  readonly Clock: Clock;
  readonly Random: Random;
  readonly Timers: Timers;
}

/** Connects actions and services to the engines of their node. */
export class Loopback {
  private readonly own = new WeakSet<Client>();
  private readonly links = new Set<LocalLink>();
  private opening = false;

  constructor(private readonly ports: Ports) {}

  /** Called for each new client of this engine. */
  connected(client: Client): void {
    if (this.opening) this.own.add(client);
  }

  /** Whether the client belongs to this engine's actions, which may call its internal commands. */
  owns(client: Client): boolean {
    return this.own.has(client);
  }

  host(service: number): ClientHost {
    const { ports } = this;
    const soon = soonOn(ports.Timers);
    return {
      soon,
      connect: (listener) => soon(() => this.connect(service, listener, soon)),
      now: () => ports.Clock.now(),
      id: () => randomId(ports),
      waiting: () => undefined,
      timer: (expire) => ports.Timers.timer(expire),
    };
  }

  close(): void {
    for (const link of this.links) this.disconnect(link);
  }

  private disconnect(link: LocalLink): void {
    this.links.delete(link);
    link.destroy();
  }

  private connect(service: number, listener: LinkListener, soon: Soon): void {
    let link: LocalLink;
    this.opening = true;
    try {
      link = new LocalLink(this.ports.ClientRouter, service, soon, (reason) => {
        this.links.delete(link);
        listener.ended(reason);
      });
    } catch (refusal) {
      return listener.ended(refusal as Error);
    } finally {
      this.opening = false;
    }
    this.links.add(link);
    listener.opened({
      send: (id, codec, value) => link.send(id, codec, value),
      ask: (id, codec, value, answered) => link.ask(id, codec, value, answered),
      on: (id, codec, handler) => link.on(id, codec, handler),
      close: () => Promise.resolve(soon(() => this.disconnect(link))),
    });
  }
}
