import { AsyncLocalStorage } from 'node:async_hooks';
import { type ChildOwner, Locks, Logger, Owner } from '@coterie/contract';
import { describeToken } from '@coterie/contract/host';
import type { Tokens } from '../../definition/spec.js';
import { isObject } from '../../workers/services/packed.js';

/** What an engine injects. */
export interface Injection {
  readonly tokens: Tokens;
  readonly owner: Owner;
  /** The engine's own objects, by the keys of `tokens`. */
  objects(): object;
  isPerProcess(token: symbol): boolean;
}

const current = new AsyncLocalStorage<AttemptScope>();

/** The owner of one attempt, and its views of the injected services. */
export class AttemptScope {
  readonly owner: ChildOwner | undefined;
  /** Whether the attempt has used a view that a module has kept from an earlier attempt, and so has obtained a signal. */
  hasUsedKeptView = false;
  private hasEnded = false;
  private hasViews = false;

  constructor(private readonly injection: Injection) {
    this.owner = Object.keys(injection.tokens).length === 0 ? undefined : injection.owner.child();
  }

  /** @throws what `forOwner` of the service throws */
  get(key: string): unknown {
    const { injection } = this;
    const token = injection.tokens[key]!;
    const ofEngine: unknown = Reflect.get(injection.objects(), key);
    const view = this.viewOf(token);
    if (view === ofEngine || !isObject(view) || token === Owner) return view;
    if (injection.isPerProcess(token) || describeToken(token).isExtensionPoint || Object.isFrozen(view))
      return view;
    this.hasViews = true;
    return this.outliving(view, token);
  }

  /** Runs work for this attempt. */
  run<T>(work: () => T): T {
    return this.hasViews ? current.run(this, work) : work();
  }

  end(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    void this.owner?.end('the attempt of its action has ended');
  }

  /** A request for a lock would wait for ever after its owner has ended, and the attempt would keep its slot. */
  private viewOf(token: symbol): unknown {
    const owner = this.owner!;
    const view: unknown = owner.get(token);
    if (token !== Locks || !isObject(view)) return view;
    const request: Locks['request'] = async (name, work, options) => {
      const signal = AbortSignal.any([owner.signal, options?.signal ?? owner.signal]);
      return (view as Locks).request(name, work, { ...options, signal });
    };
    return { request };
  }

  /** A module may keep a service from its first attempt. That view then works for whichever attempt calls it. */
  private outliving(view: object, token: symbol): object {
    const target = (): object => {
      const caller = this.hasEnded ? current.getStore() : undefined;
      if (caller?.injection !== this.injection) return view;
      caller.hasUsedKeptView ||= token !== Logger;
      return caller.viewOf(token) as object;
    };
    return new Proxy(view, {
      set: (_, key, value) => Reflect.set(target(), key, value),
      get(_, key) {
        const member: unknown = Reflect.get(target(), key);
        if (typeof member !== 'function' || key === 'constructor') return member;
        return new Proxy(member, {
          apply: (_method, _self, args): unknown =>
            Reflect.apply(Reflect.get(target(), key) as () => unknown, target(), args),
        });
      },
    });
  }
}
