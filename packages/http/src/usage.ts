import type { Refusals } from '@coterie/sdk';
import type { Limits, Resource } from './limits.js';
import { Refusal, invalidCall, overUserLimit } from './problem.js';
import { sharedLimit } from './refusals.js';

/** Calls end within seconds, so a client waits for them. Streams may stay for good, and their refusal is final. */
const BRIEF: readonly Resource[] = ['calls', 'bodyBytes', 'callMemory'];

/** Counts what callers hold on this node, so that no end user takes it all. */
export class Usage {
  /** By resource, and by resource and user. */
  private readonly held = new Map<string, number>();

  constructor(
    private readonly limits: Limits['shared'],
    private readonly refusals: Refusals,
  ) {}

  of(resource: Resource): number {
    return this.held.get(resource) ?? 0;
  }

  /** Returns the function that gives it back, to be called once. @throws Refusal */
  take(resource: Resource, user: string | undefined, amount = 1): () => void {
    const limit = this.limits[resource];
    const own = user === undefined ? undefined : `${resource} ${user}`;
    if (own !== undefined && (this.held.get(own) ?? 0) + amount > limit.user)
      throw this.refuse(resource, 'user', amount);
    if (this.of(resource) + amount > limit.node) throw this.refuse(resource, 'node', amount);
    const change = (by: number): void => {
      this.add(resource, by);
      if (own !== undefined) this.add(own, by);
    };
    change(amount);
    return () => change(-amount);
  }

  private refuse(resource: Resource, scope: 'node' | 'user', amount: number): Refusal {
    const limit = this.limits[resource];
    this.refusals.report(sharedLimit(resource, limit, scope));
    if (resource === 'callMemory' && amount > limit[scope])
      return invalidCall(413, `the arguments need more than the node's ${limit.what}`);
    if (scope === 'node') return new Refusal(503, `a node takes ${Math.floor(limit.node)} ${limit.what}`);
    const code = BRIEF.includes(resource) ? 'COTERIE_E_HTTP_UNAVAILABLE' : 'COTERIE_E_HTTP_REFUSED';
    return overUserLimit(`a user may have ${Math.floor(limit.user)} ${limit.what}`, code);
  }

  private add(key: string, amount: number): void {
    const sum = (this.held.get(key) ?? 0) + amount;
    if (sum === 0) this.held.delete(key);
    else this.held.set(key, sum);
  }
}
