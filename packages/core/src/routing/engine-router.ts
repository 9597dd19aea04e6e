import type { CounterRegistry, EngineTraffic, Traffic } from '@coterie/observe';
import type { Codec, Counter, EngineIdentity, Logger, NodeId } from '@coterie/contract';
import { deliveryHandlers } from '@coterie/contract/host';
import { isOutdatedReport } from '@coterie/contract/internal';
import type { Deliver, Totem } from '@coterie/totem';
import type { HandlerWatch } from '../engines/handler-watch.js';
import { copyOf, type KeptMessage } from '../engines/backlog.js';
import { summary, type Guard } from '../engines/guard.js';
import type { Caller } from '../engines/callers.js';
import { method, type Handler, type RunningEngine } from '../engines/running-engine.js';
import { FIRST_FOREIGN_SERVICE } from '../engines/service-numbers.js';
import { MESSAGE_HEADER, messageId } from '../engines/message-header.js';
import type { Participation } from '../engines/participation.js';
import type { StableMessages } from '../sync/stable-messages.js';

/**
 * The group of corosync's services. Only they may send there: corosync uses the number of a service as the index of a
 * table with 64 entries, without a check.
 */
const CLASSIC_GROUP = 'a';
/** The group of all other services. Corosync nodes have not joined it, so they do not get its messages. */
const FOREIGN_GROUP = 'coterie';

interface Route {
  readonly codec: Codec<unknown>;
  readonly deliver: (message: unknown, from: NodeId, stable: boolean) => unknown;
  readonly received: Counter;
  readonly guard: Guard;
  readonly participation: Participation;
  readonly name: string;
  /** Whether the engine gets the message only when every member has it. */
  readonly safe: boolean;
  /** False for a synchronisation message, which does not wait for the engine's state. */
  readonly waits: boolean;
}

/** The statistics of a member's messages. */
interface Sender {
  readonly messages: Counter;
  readonly bytes: Counter;
}

/** Sends the messages of all engines, and passes each delivered message to its handler. */
export class EngineRouter implements EngineTraffic {
  private readonly routes = new Map<number, Route>();
  private readonly services = new Set<number>();
  private readonly counted = new Map<number, Traffic>();
  private readonly senders = new Map<NodeId, Sender>();
  /** Messages of all engines that the ring has taken so far. */
  messagesSent = 0;
  bytesSent = 0;
  /** Messages that reached no engine, by reason. */
  readonly dropped = { short: 0, size: 0, service: 0, function: 0, held: 0, malformed: 0 };
  /** Called instead of the delivery, if a member runs an engine with an SDK that is too old. */
  onOutdatedReport: (running: RunningEngine, from: NodeId) => void = () => undefined;

  constructor(
    private readonly totem: Pick<Totem, 'join' | 'multicast' | 'room' | 'acknowledge'>,
    private readonly log: Logger,
    private readonly watch: HandlerWatch,
    private readonly counters: Pick<CounterRegistry, 'at'>,
    private readonly stable: Pick<StableMessages, 'wait'>,
  ) {
    const deliver = this.deliver.bind(this);
    totem.join(CLASSIC_GROUP, (from, bytes, offset, length) => deliver(from, bytes, offset, length, false));
    const foreign: Deliver = (from, bytes, offset, length) => deliver(from, bytes, offset, length, true);
    totem.join(FOREIGN_GROUP, foreign, true);
  }

  add(running: RunningEngine): void {
    const { identity, engine, guard, participation, followers } = running;
    this.services.add(identity.service);
    const route = (
      fn: number,
      codec: Codec<unknown>,
      deliver: Route['deliver'],
      name: string,
      { safe = false, waits = true } = {},
    ) => {
      const { received } = this.count(identity, fn);
      this.routes.set(messageId(identity.service, fn), {
        codec,
        deliver,
        received,
        guard,
        participation,
        name,
        safe,
        waits,
      });
    };
    const { sync } = engine;
    for (const { fn, codec, method: name, when } of deliveryHandlers(
      engine.constructor as new () => unknown,
    )) {
      const where = `delivery ${fn} (${String(name)})`;
      const handle = guard.enclose(where, method(engine, name), true);
      const delivered: Route['deliver'] = (message, from, stable) => {
        sync?.delivered?.();
        this.totem.acknowledge(from);
        return handle(message, from, stable);
      };
      const safe = when === 'safe';
      route(fn, codec, sync?.delivered ? delivered : handle, where, { safe });
    }
    for (const { fn, codec, deliver } of sync?.deliveries ?? []) {
      const checked: Route['deliver'] = (message, from) =>
        participation.custodian && isOutdatedReport(fn, message)
          ? this.onOutdatedReport(running, from)
          : deliver(message, from);
      route(fn, codec, checked, `delivery ${fn} of synchronisation`, { waits: false });
    }
    for (const { fn, codec, deliver } of followers.flatMap((follower) => follower.deliveries ?? []))
      route(fn, codec, deliver, `delivery ${fn} of the executive`);
  }

  traffic(): Iterable<Traffic> {
    return this.counted.values();
  }

  /** Returns false if the send queue is full. `header` and `tail` are copied. */
  send(
    identity: EngineIdentity,
    fn: number,
    header: Uint8Array,
    tail: Uint8Array | undefined,
    safe: boolean,
  ): boolean {
    const group = identity.service < FIRST_FOREIGN_SERVICE ? CLASSIC_GROUP : FOREIGN_GROUP;
    const sent = this.totem.multicast(group, header, tail, safe);
    if (sent) {
      this.messagesSent++;
      this.bytesSent += header.length + (tail?.length ?? 0);
      this.count(identity, fn).sent.value++;
    }
    return sent;
  }

  /** Returns whether the send queue has room for a message of this size. */
  room(bytes: number): boolean {
    return this.totem.room(bytes);
  }

  private deliver(from: NodeId, bytes: DataView, offset: number, length: number, foreign: boolean): void {
    const sender = this.senders.get(from) ?? this.newSender(from);
    sender.messages.value++;
    sender.bytes.value += length;
    if (length < MESSAGE_HEADER) return this.drop('short', from, length);
    const id = bytes.getUint32(offset, true);
    if (bytes.getInt32(offset + 8, true) !== length) return this.drop('size', from, id);
    const route = this.routes.get(id);
    if (route === undefined) {
      return this.drop(this.services.has(id >>> 16) ? 'function' : 'service', from, id);
    }
    if (foreign !== id >>> 16 >= FIRST_FOREIGN_SERVICE) return this.drop('service', from, id);
    if (route.participation.suspended !== undefined) return this.drop('held', from, id);
    route.received.value++;
    const { held } = route.participation;
    if (!route.safe && held.empty) return this.pass(route, from, bytes, offset, length, false);
    // This queue is bounded by the ring, which continues only when its members have the older messages.
    const copy = copyOf(bytes, offset, length);
    const pass = (stable: boolean) => this.pass(route, from, copy, 0, length, stable);
    if (route.safe) this.stable.wait(held.hold(pass));
    else held.follow(() => pass(false));
  }

  /** The engine may have been suspended while the message waited, or may still be receiving its state. */
  private pass(
    route: Route,
    from: NodeId,
    bytes: DataView,
    offset: number,
    length: number,
    stable: boolean,
  ): void {
    const { suspended, backlog } = route.participation;
    if (suspended !== undefined) return this.drop('held', from, bytes.getUint32(offset, true));
    if (route.waits && backlog?.keep(from, bytes, offset, length, stable)) return;
    this.run(route, from, bytes, offset, length, stable);
  }

  /** Passes on a message that has waited for the engine's state. */
  deliverKept({ from, view, stable }: KeptMessage): void {
    const route = this.routes.get(view.getUint32(0, true));
    if (route !== undefined) this.run(route, from, view, 0, view.byteLength, stable);
  }

  private run(
    route: Route,
    from: NodeId,
    bytes: DataView,
    offset: number,
    length: number,
    stable: boolean,
  ): void {
    const decoded = route.codec.decode(bytes, offset + MESSAGE_HEADER, length - MESSAGE_HEADER);
    if (!decoded.ok) return this.drop('malformed', from, bytes.getUint32(offset, true), decoded.reason);
    const { callers } = route.participation;
    const caller = callers?.of(from, bytes, offset);
    this.watch.begin();
    try {
      const returned =
        callers === undefined
          ? route.deliver(decoded.value, from, stable)
          : callers.run(caller, route.deliver as Handler, decoded.value, from, stable);
      if (returned instanceof Promise) this.await(returned, route, caller);
    } catch (error) {
      this.threw(error, route, caller);
    }
    this.watch.end(route.guard, route.name);
  }

  private await(handling: Promise<unknown>, route: Route, caller: Caller | undefined): void {
    handling.catch((error: unknown) => this.threw(error, route, caller));
  }

  private threw(error: unknown, { guard, name, participation }: Route, caller: Caller | undefined): void {
    // This comes first, because the failure policy may disconnect the client.
    if (caller !== undefined) participation.callers?.fail(caller, summary(name, error));
    guard.failedReplicated(name, error);
  }

  private drop(why: keyof EngineRouter['dropped'], from: NodeId, id: number, reason?: string): void {
    this.dropped[why]++;
    if (this.log.enabled('debug')) {
      this.log.debug(`dropped a message from node ${from}: ${reason ?? why}`, {
        service: id >>> 16,
        function: id & 0xffff,
      });
    }
  }

  private newSender(node: NodeId): Sender {
    const prefix = `stats.members.${node}`;
    const sender = {
      messages: this.counters.at(`${prefix}.rx`),
      bytes: this.counters.at(`${prefix}.rx_bytes`),
    };
    this.senders.set(node, sender);
    return sender;
  }

  private count(identity: EngineIdentity, fn: number): Traffic {
    const id = messageId(identity.service, fn);
    let traffic = this.counted.get(id);
    if (traffic === undefined) {
      traffic = { service: identity.name, fn, sent: { value: 0 }, received: { value: 0 } };
      this.counted.set(id, traffic);
    }
    return traffic;
  }
}
