import { AsyncLocalStorage } from 'node:async_hooks';
import { type ChildOwner, Owner } from '@coterie/contract';
import { describeToken } from '@coterie/contract/host';
import type { Tokens } from '../../definition/spec.js';
import { isObject } from '../../workers/services/packed.js';

/** What an engine injects. */
export interface Injection {
  readonly tokens: Tokens;
  /** Undefined on a host of release 0.1.4 or earlier. */
  readonly owner: Owner | undefined;
  /** The engine's own objects, by the keys of `tokens`. */
  objects(): object;
  isPerProcess(token: symbol): boolean;
}

const current = new AsyncLocalStorage<AttemptScope>();

/** The owner of one attempt, and its views of the injected services. */
export class AttemptScope {
  readonly owner: ChildOwner | undefined;
  private hasEnded = false;
  private hasViews = false;

  constructor(private readonly injection: Injection) {
    this.owner = Object.keys(injection.tokens).length === 0 ? undefined : injection.owner?.child();
  }

  /** @throws what `forOwner` of the service throws */
  get(key: string): unknown {
    const { injection, owner } = this;
    const token = injection.tokens[key]!;
    const ofEngine: unknown = Reflect.get(injection.objects(), key);
    const view = owner === undefined ? ofEngine : owner.get(token);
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
    this.hasEnded = true;
    void this.owner?.end('the attempt of its action has ended');
  }

  /** A module may keep a service from its first attempt. That view then works for whichever attempt calls it. */
  private outliving(view: object, token: symbol): object {
    const target = (): object => {
      const caller = this.hasEnded ? current.getStore() : undefined;
      return caller?.injection === this.injection ? (caller.owner!.get(token) as object) : view;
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
