import { types } from 'node:util';

/** A value on its way to the other process. Data is copied, and functions and instances stay with their owner. */
export type Packed =
  | { readonly as: 'copy'; readonly value: unknown }
  | { readonly as: 'array'; readonly items: readonly Packed[] }
  | { readonly as: 'object' | 'error'; readonly fields: readonly (readonly [string, Packed])[] }
  /** A reference to an object of the sender, or with `returned` to one of the receiver. */
  | { readonly as: 'function' | 'instance' | 'promise' | 'returned'; readonly id: number };

/** A well-known symbol travels as its name. */
export type PropertyName = string | { readonly symbol: string };

export type Operation = { readonly id: number } & (
  | { readonly op: 'get'; readonly name: PropertyName }
  | { readonly op: 'set'; readonly name: PropertyName; readonly value: Packed }
  | { readonly op: 'apply'; readonly self: Packed; readonly args: readonly Packed[] }
);

export interface Outcome {
  readonly threw: boolean;
  readonly value: Packed;
}

export type ObjectMessage =
  | { readonly kind: 'settled'; readonly promise: number; readonly outcome: Outcome }
  | { readonly kind: 'released'; readonly id: number }
  /** A call for which the sender does not block. Its result settles `promise`, which the sender numbers below 0. */
  | { readonly kind: 'called'; readonly promise: number; readonly operation: Operation };

const MAX_DEPTH = 100;

/**
 * One side of the objects that an engine injects, as its actions see them from another process. The child blocks for
 * each use of such an object, so that synchronous methods stay so. The node never blocks: it gets a promise when it
 * calls a callback.
 */
export class RemoteObjects {
  private readonly own = new Map<number, unknown>();
  private readonly proxies = new WeakMap<object, number>();
  private readonly promises = new Map<number, (outcome: Outcome) => void>();
  private readonly collected = new FinalizationRegistry<number>((id) => this.send({ kind: 'released', id }));
  private lastId = 0;

  /** @param block given only in the child: performs an operation in the node, and waits for the outcome */
  constructor(
    private readonly send: (message: ObjectMessage) => void,
    private readonly block?: (operation: Operation) => Outcome,
  ) {}

  /** Shares an injected object by reference. Even a plain one must not be copied: it has methods, and may change. */
  share(value: unknown): Packed {
    if (typeof value !== 'object' || value === null) return this.pack(value);
    this.own.set(++this.lastId, value);
    return { as: 'instance', id: this.lastId };
  }

  unpack(packed: Packed): unknown {
    switch (packed.as) {
      case 'copy':
        return packed.value;
      case 'array':
        return packed.items.map((item) => this.unpack(item));
      case 'object':
      case 'error': {
        const fields = Object.fromEntries(packed.fields.map(([name, value]) => [name, this.unpack(value)]));
        return packed.as === 'error' ? Object.assign(new Error(), fields) : fields;
      }
      case 'returned':
        return this.own.get(packed.id);
      case 'promise':
        return this.promiseOf(packed.id);
      default:
        return this.proxyOf(packed.id, packed.as === 'function');
    }
  }

  perform(operation: Operation): Outcome {
    try {
      return { threw: false, value: this.pack(this.evaluate(operation)) };
    } catch (error) {
      return { threw: true, value: this.pack(error) };
    }
  }

  receive(message: ObjectMessage): void {
    if (message.kind === 'released') return void this.own.delete(message.id);
    const { promise } = message;
    if (message.kind === 'called')
      return this.send({ kind: 'settled', promise, outcome: this.perform(message.operation) });
    this.promises.get(promise)?.(message.outcome);
    this.promises.delete(promise);
  }

  /** Called when the other process has ended. */
  close(): void {
    const value = this.pack(new Error('the process of the action has ended'));
    for (const settle of this.promises.values()) settle({ threw: true, value });
    this.promises.clear();
    this.own.clear();
  }

  private evaluate(operation: Operation): unknown {
    const target = this.own.get(operation.id) as (...args: unknown[]) => unknown;
    if (operation.op === 'apply')
      return Reflect.apply(
        target,
        this.unpack(operation.self),
        operation.args.map((arg) => this.unpack(arg)),
      );
    const { name } = operation;
    const key = typeof name === 'string' ? name : (Reflect.get(Symbol, name.symbol) as symbol);
    return operation.op === 'get'
      ? Reflect.get(target, key)
      : Reflect.set(target, key, this.unpack(operation.value));
  }

  private pack(value: unknown, depth = 0): Packed {
    if (typeof value === 'symbol') throw new TypeError('a symbol cannot go to another process');
    if (typeof value !== 'function' && (typeof value !== 'object' || value === null))
      return { as: 'copy', value };
    if (depth > MAX_DEPTH) throw new TypeError('a value for another process has a cycle');
    const known = this.proxies.get(value);
    if (known !== undefined) return { as: 'returned', id: known };
    const fieldsOf = (all: object): [string, Packed][] =>
      Object.entries(all).map(([name, field]) => [name, this.pack(field, depth + 1)]);
    if (Array.isArray(value)) return { as: 'array', items: value.map((item) => this.pack(item, depth + 1)) };
    if (value instanceof Error) {
      const { name, message, stack, code } = value as NodeJS.ErrnoException;
      return {
        as: 'error',
        fields: fieldsOf({ name, message, stack, ...(typeof code === 'string' && { code }) }),
      };
    }
    if (isBuiltInData(value)) return { as: 'copy', value };
    // The node cannot block for a proxy, so the child copies what has no methods of its own to offer.
    if (
      typeof value === 'object' &&
      !(value instanceof Promise) &&
      (this.block !== undefined || isPlainData(value))
    )
      return { as: 'object', fields: fieldsOf(value) };
    const id = ++this.lastId;
    if (!(value instanceof Promise)) {
      this.own.set(id, value);
      return { as: typeof value === 'function' ? 'function' : 'instance', id };
    }
    const settle = (threw: boolean) => (result: unknown) =>
      this.send({ kind: 'settled', promise: id, outcome: { threw, value: this.pack(result) } });
    value.then(settle(false)).catch(settle(true));
    return { as: 'promise', id };
  }

  private promiseOf(id: number): Promise<unknown> {
    return new Promise((resolve, reject) =>
      this.promises.set(id, ({ threw, value }) => (threw ? reject : resolve)(this.unpack(value))),
    );
  }

  private proxyOf(id: number, isFunction: boolean): object {
    const nameOf = (key: string | symbol): PropertyName =>
      typeof key === 'string' ? key : { symbol: key.description?.replace(/^(Symbol|nodejs)\./, '') ?? '' };
    const packAll = (values: readonly unknown[]): Packed[] => values.map((value) => this.pack(value));
    const blocking: ProxyHandler<object> = {
      get: (_, key) => this.request({ op: 'get', id, name: nameOf(key) }),
      set: (_, key, value) =>
        this.request({ op: 'set', id, name: nameOf(key), value: this.pack(value) }) === true,
      apply: (_, self, args) => this.request({ op: 'apply', id, self: this.pack(self), args: packAll(args) }),
    };
    const callback = (...args: unknown[]): unknown =>
      this.request({ op: 'apply', id, self: this.pack(undefined), args: packAll(args) });
    const proxy = this.block === undefined ? callback : new Proxy(isFunction ? callback : {}, blocking);
    this.proxies.set(proxy, id);
    this.collected.register(proxy, id);
    return proxy;
  }

  private request(operation: Operation): unknown {
    if (this.block === undefined) {
      const promise = -++this.lastId;
      const result = this.promiseOf(promise);
      // Most callers of a callback ignore its result.
      result.catch(() => undefined);
      this.send({ kind: 'called', promise, operation });
      return result;
    }
    const { threw, value } = this.block(operation);
    if (threw) throw this.unpack(value);
    return this.unpack(value);
  }
}

function isBuiltInData(value: object): boolean {
  return (
    ArrayBuffer.isView(value) ||
    [types.isAnyArrayBuffer, types.isDate, types.isMap, types.isSet, types.isRegExp].some((is) => is(value))
  );
}

/** An object with methods or accessors has state at its owner, and so has a `Counter`. */
function isPlainData(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return (
    Object.keys(value).join() !== 'value' &&
    (prototype === Object.prototype || prototype === null) &&
    Object.values(Object.getOwnPropertyDescriptors(value)).every(
      (field) => 'value' in field && typeof field.value !== 'function',
    )
  );
}
