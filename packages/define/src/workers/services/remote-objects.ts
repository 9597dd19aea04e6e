import { types } from 'node:util';
import * as contract from '@coterie/contract';
import { attempt, CoterieError, Logger } from '@coterie/contract';
import { explain } from '../../handlers/explain.js';
import { blockingProxy, emptyInstanceOf, handleFor, type Trap, TRAPS } from './blocking-proxy.js';
import { type Answer, CallbackAnswers, resultNotAwaited } from './callback-answers.js';
import { CallbackResult, CallbackWatch } from './callback-result.js';
import { lossOf, refuseLoss, staysInNode } from './copying.js';
import { cannotPass, classNameOf, isObject, type Packed, type Reference } from './packed.js';
import { Packer, type Position } from './packer.js';
import { References, type Released } from './references.js';
import { RemoteSignals, type SignalEnded } from './remote-signals.js';
import { Unpacker } from './unpacker.js';

/** Contains the tokens of the built-in services. Those services need no result that they do not await. */
const BUILT_IN = new Set<unknown>(Object.values(contract));

export interface Operation {
  readonly id: number;
  readonly trap: Trap;
  readonly args: readonly Packed[];
}

export interface Outcome {
  readonly threw: boolean;
  readonly value: Packed;
  /** The callbacks that a synchronous method has called. The child runs them before the method returns there. */
  readonly calls?: readonly Called[];
  /** The callbacks of the method that have given it a result which it has not awaited. */
  readonly ignored?: readonly number[];
}

/** A call for which the sender does not block. Its result settles `promise`, which the sender numbers below 0. */
interface Called {
  readonly kind: 'called';
  readonly promise: number;
  readonly operation: Operation;
}

/** The operation that the node is performing, and the calls of the callbacks that were passed to it. */
interface Performing {
  readonly callbacks: Set<object>;
  readonly calls: Called[];
}

export type ObjectMessage =
  | Released
  | SignalEnded
  | { readonly kind: 'settled'; readonly promise: number; readonly outcome: Outcome }
  /** Outside of any method, a service has called this callback without awaiting the result. */
  | { readonly kind: 'ignored'; readonly id: number }
  | Called;

/** Whoever uses a service at present, such as one attempt. */
export interface ServiceUser {
  /** Runs a callback that this user has passed. */
  run<T>(work: () => T): T;
  /** Gets the error for a mistake that no call of this user can throw. */
  fail(error: Error): void;
}

export interface Channel {
  /** @throws for a message that cannot be serialised */
  send(message: ObjectMessage): void;
  /** Gets the error of a callback whose result the service has ignored. */
  strayError(error: unknown): void;
  /** Given only in the child: performs an operation in the node, and waits for the outcome. */
  readonly block?: (operation: Operation) => Outcome;
  /** Given only in the child. */
  readonly user?: () => ServiceUser;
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
  private readonly watches = new WeakMap<object, CallbackWatch>();
  private readonly answers = new CallbackAnswers();
  /** The tokens of the proxies for built-in services and for their methods. */
  private readonly builtIn = new WeakMap<object, symbol>();
  /** The callbacks that were last passed to a built-in service. */
  private readonly listeners = new WeakSet<object>();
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

  /** Tells the child for which token it has received a service. Returns that service. */
  injected<T>(token: symbol, service: T): T {
    if (BUILT_IN.has(token) && isObject(service)) this.builtIn.set(service, token);
    return service;
  }

  /** Performs an operation for which the child blocks. */
  perform(operation: Operation): Outcome {
    const { callbacks, calls } = (this.performing = { callbacks: new Set(), calls: [] } as Performing);
    const { threw, result } = this.run(operation);
    this.performing = undefined;
    const end = (): number[] =>
      [...callbacks].flatMap((each) =>
        this.watches.get(each)!.endMethod() ? this.references.idOfProxy(each)! : [],
      );
    // A method that merely returns the result of its callback is synchronous.
    if (!threw && callbacks.size > 0 && types.isPromise(result) && !(result instanceof CallbackResult)) {
      for (const called of calls) this.channel.send(called);
      return { threw, value: this.exportPromise(result, end) };
    }
    // This comes first, because packing a result would count as awaiting it.
    const ignored = end();
    // An action may change the URL that a service holds.
    const isHeld = !threw && operation.trap === 'get' && result instanceof URL;
    const outcome = isHeld ? { threw, value: this.export(result) } : this.outcomeOf(threw, result);
    return calls.length === 0 ? outcome : { ...outcome, calls, ignored };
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
        return this.runCallback(message);
      case 'ignored': {
        const callback = this.references.exported(message.id)!;
        if (this.answers.takeValue(callback)) this.users.get(callback)!.fail(resultNotAwaited());
        return;
      }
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

  private runCallback({ promise, operation }: Called): void {
    const callback = this.references.exported(operation.id)!;
    const isListener = this.listeners.has(callback);
    this.users.get(callback)!.run(() => {
      const { threw, result } = this.run(operation);
      const value = !threw && isThenable(result) ? Promise.resolve(result) : result;
      if (!isListener) this.answers[threw ? 'threw' : 'returned'](callback, value);
      this.settle(promise, this.outcomeOf(threw, value));
    });
  }

  /** @param referenceTo decides about the objects that are neither functions, proxies, signals nor promises */
  private packer(referenceTo = this.keptBack): Packer {
    return new Packer({
      referenceTo: (value, position) => {
        if (typeof value === 'function' || this.references.idOfProxy(value) !== undefined)
          return this.export(value);
        if (value instanceof AbortSignal) return this.signals.pack(value);
        if (!types.isPromise(value)) return referenceTo(value, position);
        // Nobody would handle its rejection.
        if (position.inReport) throw cannotPass('a promise in an error');
        return this.exportPromise(value);
      },
      originOf: (error) => this.export(this.origins.get(error) ?? error),
    });
  }

  /** A service often only hands the result of a callback back, as `Locks.request` does, so any result may pass. */
  private readonly keptBack = (value: object, position: Position): Packed | undefined =>
    (this.isNode ? staysInNode(value, position) : !position.inReport && lossOf(value) !== undefined)
      ? this.export(value)
      : undefined;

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

  private export(value: object): Reference {
    const known = this.references.idOfProxy(value);
    if (known !== undefined) return { as: 'returned', id: known };
    const id = this.references.export(value);
    if (typeof value !== 'function') return { as: 'instance', id, className: classNameOf(value) };
    if (!this.isNode) this.users.set(value, this.channel.user!());
    return { as: 'function', id };
  }

  /** @param end ends the method that has returned the promise, and returns the callbacks that it has ignored */
  private exportPromise(promise: Promise<unknown>, end?: () => number[]): Reference {
    const id = ++this.lastPromise;
    const settle = (threw: boolean) => (result: unknown) => {
      const ending = end && { ignored: end() };
      if (this.closed === undefined) this.settle(id, { ...this.outcomeOf(threw, result), ...ending });
    };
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
        const watch = this.watches.get(proxy);
        if (watch !== undefined && this.performing?.callbacks.has(proxy) === false) {
          this.performing.callbacks.add(proxy);
          watch.beginMethod();
        }
        return proxy;
      }
    }
  }

  private expect(id: number, resolve: (value: unknown) => void, reject: (error: unknown) => void): void {
    const start = this.answers.count;
    const settle = (outcome: Outcome): void => {
      const result = this.unpack(outcome.value);
      const failure = this.failureOf(outcome, result, start);
      if (failure === undefined) resolve(result);
      else reject(failure.error);
    };
    if (this.closed === undefined) this.promises.set(id, settle);
    else settle(this.closed);
  }

  /**
   * Returns what a method throws in the action: its own error, unless it has ignored the answer of a callback.
   * @param start the number of answers when the method began
   */
  private failureOf(outcome: Outcome, result: unknown, start: number): { error: unknown } | undefined {
    const answer = this.ignoredAnswer(outcome, start);
    if (answer === undefined) return outcome.threw ? { error: result } : undefined;
    return answer.thrown ?? { error: resultNotAwaited(outcome.threw ? { cause: result } : undefined) };
  }

  private ignoredAnswer({ ignored }: Outcome, start: number): Answer | undefined {
    return (
      ignored &&
      this.answers.since(
        start,
        ignored.map((id) => this.references.exported(id)!),
      )
    );
  }

  private proxyOf(reference: Reference): object {
    const { id } = reference;
    const callback = (...args: unknown[]): unknown => this.callBack(id, callback, args);
    const className = reference.as === 'instance' ? reference.className : undefined;
    if (this.isNode) {
      if (reference.as === 'instance')
        return handleFor(
          className === undefined ? 'an object with a symbol as a key' : `an instance of ${className}`,
        );
      this.watches.set(callback, new CallbackWatch(() => this.channel.send({ kind: 'ignored', id })));
      return callback;
    }
    const instance = className === undefined ? {} : emptyInstanceOf(className);
    const proxy: object = blockingProxy(
      reference.as === 'function' ? callback : instance,
      (trap, ...args) => {
        // All methods share the proxies of `call`, `apply` and `bind`, so those take the token from their `this`.
        if (trap === 'get' && (args[0] as string) in Function.prototype) return this.ask(id, trap, args);
        const ofThis = trap === 'apply' ? this.builtIn.get(args[0] as object) : undefined;
        return this.ask(id, trap, args, this.builtIn.get(proxy) ?? ofThis);
      },
    );
    return proxy;
  }

  /** @param builtIn the token of the service, if it is built in */
  private ask(id: number, trap: Trap, args: readonly unknown[], builtIn?: symbol): unknown {
    const packer = this.packer(refuseLoss);
    const position = { depth: 0, inReport: builtIn === Logger };
    // The `this` of a call is often just the object in which an action keeps the function.
    const packSelf = (self: unknown): Packed => attempt(() => this.pack(self)) ?? packer.pack(undefined);
    const packed = args.map((arg, at) =>
      trap === 'apply' && at === 0 ? packSelf(arg) : packer.pack(arg, position),
    );
    for (const arg of args) if (typeof arg === 'function') this.listeners[builtIn ? 'add' : 'delete'](arg);
    const start = this.answers.count;
    const outcome = this.channel.block!({ id, trap, args: packed });
    const result = this.unpack(outcome.value);
    for (const call of outcome.calls ?? []) {
      // After a wrong answer, the method has made its further calls with wrong arguments.
      if (this.ignoredAnswer(outcome, start) === undefined) this.runCallback(call);
      else this.settle(call.promise, this.outcomeOf(false, undefined));
    }
    const failure = this.failureOf(outcome, result, start);
    if (failure !== undefined) throw failure.error;
    return builtIn !== undefined && typeof result === 'function' ? this.injected(builtIn, result) : result;
  }

  private callBack(id: number, callback: object, args: readonly unknown[]): Promise<unknown> {
    const promise = -++this.lastPromise;
    const packer = this.packer();
    const packed = this.closed === undefined ? [undefined, ...args].map((arg) => packer.pack(arg)) : [];
    const called: Called = { kind: 'called', promise, operation: { id, trap: 'apply', args: packed } };
    if (this.performing?.callbacks.has(callback)) this.performing.calls.push(called);
    else if (this.closed === undefined) this.channel.send(called);
    const result = new CallbackResult((resolve, reject) => this.expect(promise, resolve, reject));
    result.onRejection((error) => {
      if (!result.isAwaited && this.closed === undefined) this.channel.strayError(error);
    });
    this.watches.get(callback)!.add(result);
    return result;
  }
}

function isThenable(value: unknown): boolean {
  return isObject(value) && attempt(() => typeof Reflect.get(value, 'then')) === 'function';
}
