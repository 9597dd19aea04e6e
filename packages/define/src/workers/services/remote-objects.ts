import { types } from 'node:util';
import { attempt, CoterieError } from '@coterie/contract';
import { explain } from '../../handlers/explain.js';
import { blockingProxy, emptyInstanceOf, type Trap, TRAPS } from './blocking-proxy.js';
import { CallbackResult, resultNotAwaited, SYNCHRONOUS_CALLBACK, wasNeeded } from './callback-result.js';
import { MethodCall } from './method-call.js';
import { cannotPass, classNameOf, isObject, type Packed, type Reference } from './packed.js';
import { Packer, type Position } from './packer.js';
import { References, type Released } from './references.js';
import { RemoteSignals, type SignalEnded } from './remote-signals.js';
import { Unpacker } from './unpacker.js';

export interface Operation {
  readonly id: number;
  readonly trap: Trap;
  readonly args: readonly Packed[];
}

export interface Outcome {
  readonly threw: boolean;
  readonly value: Packed;
  /** The callbacks that a synchronous method has called. The child runs them before the method returns there. */
  readonly calls?: readonly (Called & { readonly isAwaited: boolean })[];
}

/** A call for which the sender does not block. Its result settles `promise`, which the sender numbers below 0. */
interface Called {
  readonly kind: 'called';
  readonly promise: number;
  readonly operation: Operation;
}

/** The operation that the node is performing, and the calls of the callbacks that were passed to it. */
interface Performing {
  readonly method: MethodCall;
  readonly calls: [Called, CallbackResult][];
}

export type ObjectMessage =
  | Released
  | SignalEnded
  | { readonly kind: 'settled'; readonly promise: number; readonly outcome: Outcome }
  | Called;

/** Whoever uses a service at present, such as one attempt. */
export interface ServiceUser {
  /** Runs a callback that this user has passed. */
  run<T>(work: () => T): T;
  /** Gets a difference from a direct call, which may be harmless. */
  warn(loss: string): void;
}

export interface Channel {
  /** @throws for a message that cannot be serialised */
  send(message: ObjectMessage): void;
  user(): ServiceUser;
  /** Gets the error of a callback whose result the service has ignored. */
  strayError(error: unknown): void;
  /** Given only in the child: performs an operation in the node, and waits for the outcome. */
  readonly block?: (operation: Operation) => Outcome;
}

/**
 * One side of the objects that an engine injects, as its actions see them from another process. The child blocks for
 * each use of such an object, so that synchronous methods stay so. The node never blocks: it gets copies, and a promise
 * when it calls a callback.
 */
export class RemoteObjects {
  private readonly references = new References((message) => this.channel.send(message));
  private readonly signals: RemoteSignals;
  private readonly origins = new WeakMap<object, object>();
  /** Who has last passed each callback. */
  private readonly users = new WeakMap<object, ServiceUser>();
  private readonly promises = new Map<number, (outcome: Outcome) => void>();
  private readonly isNode: boolean;
  private lastPromise = 0;
  private performing: Performing | undefined;
  /** The async method to which each callback was passed last, until that method has ended. */
  private readonly methods = new WeakMap<object, MethodCall>();
  private closed: Outcome | undefined;

  constructor(private readonly channel: Channel) {
    this.isNode = channel.block === undefined;
    this.signals = new RemoteSignals({
      offersPolling: this.isNode,
      send: (message) => channel.send(message),
      pack: (value) => this.outcomeOf(false, value).value,
      unpack: (packed) => this.unpack(packed),
    });
  }

  /** Shares an injected object by reference. Even a plain one must not be copied: it has methods, and may change. */
  share(value: unknown): Packed {
    return isObject(value) && !(value instanceof AbortSignal) ? this.export(value) : this.pack(value);
  }

  pack(value: unknown): Packed {
    return this.packer().pack(value);
  }

  unpack(packed: Packed): unknown {
    return this.unpacker().unpack(packed);
  }

  /** Performs an operation for which the child blocks. */
  perform(operation: Operation): Outcome {
    const { method, calls } = (this.performing = { method: new MethodCall(), calls: [] } as Performing);
    const { threw, result } = this.run(operation);
    this.performing = undefined;
    if (!threw && result instanceof Promise && method.callbacks.size > 0) {
      for (const [called] of calls) this.channel.send(called);
      return this.outcomeOf(false, this.watched(method, result));
    }
    // Packing a result would count as awaiting it.
    const made = calls.map(([called, { isAwaited }]) => ({ ...called, isAwaited }));
    // An action may change the URL that a service holds.
    const isHeld = !threw && operation.trap === 'get' && result instanceof URL;
    const outcome = isHeld ? { threw, value: this.export(result) } : this.outcomeOf(threw, result);
    return made.length === 0 ? outcome : { ...outcome, calls: made };
  }

  /** Writes an outcome, or else the reason why it cannot be written. */
  deliver(outcome: Outcome, write: (outcome: Outcome) => void): void {
    try {
      write(outcome);
    } catch (error) {
      write({ ...outcome, ...this.outcomeOf(true, cannotPass(`the result (${explain(error)})`)) });
    }
  }

  receive(message: ObjectMessage): void {
    switch (message.kind) {
      case 'released':
        return this.references.release(message);
      case 'signalEnded':
        return this.signals.receive(message);
      case 'called':
        return void this.runCallback(message);
      case 'settled':
        this.promises.get(message.promise)?.(message.outcome);
        this.promises.delete(message.promise);
    }
  }

  /** Called when the other process has ended. Its callbacks reject from now on, and its signals abort. */
  close(): void {
    const error = new CoterieError('COTERIE_E_OWNER_ENDED', 'the process of the action has ended');
    this.closed = { threw: true, value: { as: 'verbatim', value: error } };
    for (const settle of this.promises.values()) settle(this.closed);
    this.promises.clear();
    this.signals.close(error);
    this.references.close();
  }

  private run({ id, trap, args }: Operation): { readonly threw: boolean; readonly result: unknown } {
    try {
      const unpacker = this.unpacker();
      const unpacked = args.map((arg) => unpacker.unpack(arg));
      const target = this.references.exported(id);
      return { threw: false, result: Reflect.apply(TRAPS[trap], undefined, [target, ...unpacked]) };
    } catch (error) {
      return { threw: true, result: error };
    }
  }

  /** Returns the callback's result, or undefined if it has thrown. */
  private runCallback({ promise, operation }: Called): unknown {
    const user = this.users.get(this.references.exported(operation.id)!) ?? this.channel.user();
    return user.run(() => {
      const { threw, result } = this.run(operation);
      const value = !threw && isThenable(result) ? Promise.resolve(result) : result;
      this.settle(promise, this.outcomeOf(threw, value));
      return threw ? undefined : value;
    });
  }

  private async watched(method: MethodCall, pending: Promise<unknown>): Promise<unknown> {
    for (const callback of method.callbacks) this.methods.set(callback, method);
    let result: unknown;
    try {
      result = await pending;
    } finally {
      for (const each of method.callbacks) if (this.methods.get(each) === method) this.methods.delete(each);
    }
    // The promise of `subscribe` resolves with nothing or with a function.
    const isAnswer = result !== undefined && typeof result !== 'function';
    if (isAnswer && (await method.hasIgnoredPredicate())) throw resultNotAwaited();
    return result;
  }

  private packer({ packsArguments = false } = {}): Packer {
    return new Packer({
      packsArguments,
      warn: (loss) => this.channel.user().warn(loss),
      referenceTo: (value, position) => this.referenceTo(value, position),
      hasOrigin: (value) => this.origins.has(value),
      originOf: (value) => this.export(this.origins.get(value) ?? value),
    });
  }

  private unpacker(): Unpacker {
    return new Unpacker({ origins: this.origins, resolve: (reference) => this.resolve(reference) });
  }

  private outcomeOf(threw: boolean, value: unknown): Outcome {
    try {
      return { threw, value: this.pack(value) };
    } catch (error) {
      return this.outcomeOf(true, error instanceof Error ? error : cannotPass('the result'));
    }
  }

  private settle(promise: number, result: Outcome): void {
    this.deliver(result, (outcome) => this.channel.send({ kind: 'settled', promise, outcome }));
  }

  private referenceTo(value: object, position: Position): Packed | undefined {
    if (typeof value === 'function' || this.references.idOfProxy(value) !== undefined)
      return this.export(value);
    if (value instanceof AbortSignal) return this.signals.pack(value);
    if (value instanceof Promise) return this.exportPromise(value, position);
    return this.isNode && !this.origins.has(value) && staysInNode(value, position)
      ? this.export(value)
      : undefined;
  }

  private export(value: object): Reference {
    const known = this.references.idOfProxy(value);
    if (known !== undefined) return { as: 'returned', id: known };
    const id = this.references.export(value);
    if (typeof value !== 'function') return { as: 'instance', id, className: classNameOf(value) };
    if (!this.isNode) this.users.set(value, this.channel.user());
    return { as: 'function', id };
  }

  private exportPromise(promise: Promise<unknown>, { depth, inError }: Position): Reference {
    // Nobody would handle its rejection.
    if (inError) throw cannotPass('a promise in an error');
    if (promise instanceof CallbackResult && depth > 0) this.channel.user().warn(SYNCHRONOUS_CALLBACK);
    const id = ++this.lastPromise;
    const settle = (threw: boolean) => (result: unknown) =>
      this.closed ?? this.settle(id, this.outcomeOf(threw, result));
    void promise.then(settle(false), settle(true));
    return { as: 'promise', id };
  }

  private resolve(reference: Reference): unknown {
    switch (reference.as) {
      case 'returned':
        return this.references.exported(reference.id);
      case 'signal':
        return this.signals.unpack(reference);
      case 'promise': {
        const promise = new Promise((resolve, reject) => this.expect(reference.id, resolve, reject));
        // The death of the child rejects it, which is no error of the service that holds it.
        if (this.isNode) promise.catch(() => undefined);
        return promise;
      }
      default: {
        const proxy = this.references.import(reference.id, () => this.proxyOf(reference));
        if (this.isNode) this.users.set(proxy, this.channel.user());
        this.performing?.method.callbacks.add(proxy);
        return proxy;
      }
    }
  }

  private expect(id: number, resolve: (value: unknown) => void, reject: (error: unknown) => void): void {
    const settle = ({ threw, value }: Outcome): void => (threw ? reject : resolve)(this.unpack(value));
    if (this.closed === undefined) this.promises.set(id, settle);
    else settle(this.closed);
  }

  private proxyOf(reference: Reference): object {
    const { id } = reference;
    const callback = (...args: unknown[]): unknown => this.callBack(id, callback, args);
    if (this.isNode) return callback;
    const className = reference.as === 'instance' ? reference.className : undefined;
    const instance = className === undefined ? {} : emptyInstanceOf(className);
    return blockingProxy(reference.as === 'function' ? callback : instance, (trap, ...args) =>
      this.ask(id, trap, args),
    );
  }

  private ask(id: number, trap: Trap, args: readonly unknown[]): unknown {
    const packer = this.packer({ packsArguments: true });
    // The `this` of a call is often just the object in which an action keeps the function.
    const packSelf = (self: unknown): Packed => attempt(() => this.pack(self)) ?? packer.pack(undefined);
    const packed = args.map((arg, at) => (trap === 'apply' && at === 0 ? packSelf(arg) : packer.pack(arg)));
    const { threw, value, calls } = this.channel.block!({ id, trap, args: packed });
    const result = this.unpack(value);
    const isData = !threw && typeof result === 'object' && value.as !== 'instance';
    let isWrong = false;
    for (const call of calls ?? [])
      if (wasNeeded(this.runCallback(call), isData) && !call.isAwaited) isWrong = true;
    if (threw) throw result;
    if (isWrong) throw resultNotAwaited();
    return result;
  }

  private callBack(id: number, callback: object, args: readonly unknown[]): Promise<unknown> {
    const promise = -++this.lastPromise;
    const packer = this.packer();
    const packed = this.closed === undefined ? [undefined, ...args].map((arg) => packer.pack(arg)) : [];
    const called: Called = { kind: 'called', promise, operation: { id, trap: 'apply', args: packed } };
    const performing = this.performing?.method.callbacks.has(callback) ? this.performing : undefined;
    if (this.closed === undefined && performing === undefined) this.channel.send(called);
    const method = performing?.method ?? this.methods.get(callback);
    let hasReturned!: (returned: { readonly value: unknown }) => void;
    const returned = new Promise<{ readonly value: unknown }>((resolve) => (hasReturned = resolve));
    const result: CallbackResult = new CallbackResult((resolve, reject) => {
      const fulfilled = (value: unknown): void => {
        if (!result.isAwaited && wasNeeded(value, method !== undefined))
          this.users.get(callback)!.warn(SYNCHRONOUS_CALLBACK);
        hasReturned({ value });
        resolve(value);
      };
      this.expect(promise, fulfilled, (error) => (hasReturned({ value: undefined }), reject(error)));
    });
    result.onRejection((error) => {
      if (!result.isAwaited && this.closed === undefined) this.channel.strayError(error);
    });
    performing?.calls.push([called, result]);
    method?.called({ result, returned });
    return result;
  }
}

function isThenable(value: unknown): boolean {
  return isObject(value) && attempt(() => typeof Reflect.get(value, 'then')) === 'function';
}

/** Whether an object of the node has state or behaviour, so that an action gets a proxy and no copy. */
export function staysInNode(value: object, { inArray, inMapOrSet }: Position): boolean {
  if ([Array.isArray, types.isMap, types.isSet, types.isDate].some((is) => is(value))) return false;
  if (value instanceof Error || value instanceof URL) return false;
  // Released actions store the instances in a map as data.
  if (classNameOf(value) !== undefined) return !inMapOrSet;
  const fields = Object.getOwnPropertyDescriptors(value);
  const keys = Reflect.ownKeys(fields) as string[];
  // A `Counter` is such a cell, which its user assigns to. In a collection, anything but a number is a row.
  const isCell =
    keys.length === 1 &&
    keys[0] === 'value' &&
    (!(inArray || inMapOrSet) || typeof fields['value']!.value === 'number');
  return isCell || keys.some((key) => !('value' in fields[key]!) || typeof fields[key].value === 'function');
}
