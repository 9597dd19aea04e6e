import { types } from 'node:util';
import { explain } from '../../handlers/explain.js';
import { baseClassOf } from '../../workers/services/base-classes.js';
import { SYNCHRONOUS_CALLBACK } from '../../workers/services/callback-result.js';
import { classNameOf, isObject, type Packed, REMEDY } from '../../workers/services/packed.js';
import { Packer, type Position } from '../../workers/services/packer.js';
import { staysInNode } from '../../workers/services/remote-objects.js';

type Callable = (...args: unknown[]) => unknown;

const PLACEHOLDER: Packed = { as: 'verbatim', value: undefined };
/** A listener is an argument or a field of one. A function below that is usually a parser or a strategy. */
const MAX_LISTENER_DEPTH = 1;

/**
 * For tests, whose actions get the real services: watches the calls, and warns of what would not pass between the
 * processes of production. The calls themselves take their course.
 */
export class BoundaryCheck {
  private readonly proxies = new WeakMap<object, object>();
  private readonly callbacks = new WeakMap<object, object>();
  private readonly targets = new WeakMap<object, object>();
  private readonly ofNode = new WeakSet<object>();
  /** What actions have passed comes back as it is. */
  private readonly ofAction = new WeakSet<object>();
  /** The last path to each function, which several objects may share. */
  private readonly paths = new WeakMap<object, string>();
  /** The call in progress. */
  private call: { readonly args: readonly unknown[]; hasCalledBack: boolean } | undefined;

  constructor(private readonly warn: (message: string) => void) {}

  /** @param path names the value in warnings */
  watch(value: unknown, path: string, rejected?: (error: unknown) => never): unknown {
    if (!isObject(value) || this.ofAction.has(value)) return value;
    if (this.targets.has(value)) return this.watch(this.targets.get(value), path);
    if (types.isPromise(value) && value.constructor === Promise && Object.keys(value).length === 0)
      return cached(this.proxies, value, () => value.then((result) => this.watch(result, path), rejected));
    if (!this.noteReferences(value, path)) return value;
    // Native code refuses a proxy of a built-in object.
    if (typeof value === 'object' && Object.prototype.toString.call(value) !== '[object Object]')
      return value;
    this.paths.set(value, path);
    return this.proxyOf(this.proxies, value, {
      get: (_, key) => {
        const member: unknown = Reflect.get(value, key);
        const { configurable = true } = Reflect.getOwnPropertyDescriptor(value, key) ?? {};
        return configurable && key !== 'constructor' ? this.watch(member, `${path}.${String(key)}`) : member;
      },
      set: (_, key, field) => Reflect.set(value, key, this.argument(field, `${path}.${String(key)}`)),
      apply: (_, self: object, args) =>
        this.apply(value as Callable, this.targets.get(self) ?? self, args, this.paths.get(value)!),
    });
  }

  private apply(method: Callable, self: unknown, args: readonly unknown[], path: string): unknown {
    const outer = this.call;
    const call = (this.call = { args, hasCalledBack: false });
    const failed = (error: unknown): never => {
      // The error of a callback comes back as the original.
      const isOfService = error instanceof Error && !args.some((arg) => typeof arg === 'function');
      if (isOfService && classNameOf(error) !== baseClassOf(error).name)
        this.warnOfLoss(path, `a ${classNameOf(error)} arrives without its class`);
      throw error;
    };
    try {
      const result = Reflect.apply(
        method,
        self,
        args.map((arg) => this.argument(arg, path)),
      );
      if (call.hasCalledBack && !(result instanceof Promise)) this.warnOfLoss(path, SYNCHRONOUS_CALLBACK);
      return this.watch(result, `${path}()`, failed);
    } catch (error) {
      return failed(error);
    } finally {
      this.call = outer;
    }
  }

  private argument(value: unknown, path: string): unknown {
    const isReference = (part: object, { depth }: Position): boolean => {
      if (this.targets.has(part) || this.ofNode.has(part)) return true;
      this.ofAction.add(part);
      if (typeof part === 'function' && depth > MAX_LISTENER_DEPTH)
        this.warnOfLoss(path, SYNCHRONOUS_CALLBACK);
      return typeof part === 'function' || part instanceof Promise || part instanceof AbortSignal;
    };
    this.tryPacking(value, path, isReference, { packsArguments: true });
    if (typeof value !== 'function' || this.targets.has(value))
      return this.targets.get(value as object) ?? value;
    // A class is a key or a type, and no callback.
    if (Reflect.getOwnPropertyDescriptor(value, 'prototype')?.writable === false) return value;
    return this.proxyOf(this.callbacks, value, {
      apply: (_, self, args: unknown[]): unknown => {
        if (this.call?.args.includes(value)) this.call.hasCalledBack = true;
        return Reflect.apply(
          value,
          self,
          args.map((arg) => this.watch(arg, `${path}()`)),
        );
      },
    });
  }

  /** Notes the parts of a result that production would pass as proxies. Returns whether the result itself is one. */
  private noteReferences(result: object, path: string): boolean {
    this.tryPacking(result, path, (part, position) => {
      if (typeof part === 'function' || staysInNode(part, position)) this.ofNode.add(part);
      return this.ofNode.has(part);
    });
    return this.ofNode.has(result) && Object.keys(result).join() !== 'value';
  }

  private tryPacking(
    value: unknown,
    path: string,
    isReference: (part: object, position: Position) => boolean,
    { packsArguments = false } = {},
  ): void {
    const referenceTo = (part: object, position: Position): Packed | undefined =>
      isReference(part, position) ? PLACEHOLDER : undefined;
    try {
      const warn = (loss: string): void => this.warnOfLoss(path, loss);
      new Packer({
        referenceTo,
        hasOrigin: () => false,
        originOf: () => PLACEHOLDER,
        warn,
        packsArguments,
      }).pack(value);
    } catch (error) {
      this.warn(`${path}: in production, ${explain(error)}`);
    }
  }

  private warnOfLoss(path: string, loss: string): void {
    this.warn(`${path}: in production, ${loss}. ${REMEDY}`);
  }

  private proxyOf(cache: WeakMap<object, object>, target: object, handler: ProxyHandler<object>): object {
    const proxy = cached(cache, target, () => new Proxy(target, handler));
    this.targets.set(proxy, target);
    return proxy;
  }
}

function cached(cache: WeakMap<object, object>, key: object, make: () => object): object {
  if (!cache.has(key)) cache.set(key, make());
  return cache.get(key)!;
}
