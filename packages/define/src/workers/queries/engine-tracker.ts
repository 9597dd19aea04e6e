import { createHook, executionAsyncResource } from 'node:async_hooks';
import { ENGINE, NO_ENGINE } from './protocol.js';

/**
 * Publishes whose code a query thread runs, also in the callbacks that an engine has left behind. The thread's owner
 * needs that when the thread hangs or has died, so `AsyncLocalStorage` would not do.
 */
export class EngineTracker {
  private first = NO_ENGINE;
  private readonly creators = new WeakMap<object, number>();
  private readonly hook = createHook({
    init: (_id, _type, _trigger, resource) => void this.creators.set(resource, this.current),
    before: () => this.enter(this.creatorOf(executionAsyncResource())),
  });

  constructor(private readonly progress: Int32Array) {}

  get current(): number {
    return this.progress[ENGINE]!;
  }

  /** Call it before an engine's import. A thread with one engine needs no hook. */
  add(engine: number): void {
    if (this.first === NO_ENGINE) this.first = engine;
    else this.hook.enable();
    this.enter(engine);
  }

  enter(engine: number): void {
    Atomics.store(this.progress, ENGINE, engine);
  }

  creatorOf(resource: object): number {
    return this.creators.get(resource) ?? this.first;
  }
}
