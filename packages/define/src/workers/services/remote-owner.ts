import { type ChildOwner, Owner, type Token } from '@coterie/contract';
import { codeOrigin } from '@coterie/contract/host';
import { CLIENT_HOSTS, type ClientHost } from '../../client/host.js';

export interface RemoteOwnerPorts {
  readonly hostOf: (service: number) => ClientHost;
  /** Gets each service that stays in the node, and returns it. */
  injected<T>(token: symbol, proxy: T): T;
  /** Returns a function that makes a view of the token's service, if this process has its own instance. */
  localService(token: symbol): ((user: Owner) => unknown) | undefined;
}

/** Whether an owner takes the uncaught errors of the running code. */
export function isClaimedByOwner(): boolean {
  return 'owner' in (codeOrigin.getStore() ?? {});
}

/** An owner of the node, for code in the process of actions. The node decides when it ends. */
export class RemoteOwner implements ChildOwner {
  readonly [CLIENT_HOSTS]: RemoteOwnerPorts['hostOf'];
  private readonly views = new Map<symbol, unknown>([[Owner, this]]);
  private mirror: AbortSignal | undefined;
  private lifetime: { hasEnded: boolean } | undefined;

  /** @param remote the proxy of the owner */
  constructor(
    private readonly remote: ChildOwner,
    private readonly ports: RemoteOwnerPorts,
    private readonly report: (where: string, error: unknown) => void,
  ) {
    this[CLIENT_HOSTS] = ports.hostOf;
  }

  get name(): string {
    return this.remote.name;
  }

  get signal(): AbortSignal {
    return (this.mirror ??= this.remote.signal);
  }

  bind<A extends unknown[]>(where: string, listener: (...args: A) => unknown): (...args: A) => void {
    const lifetime = (this.lifetime ??= this.watchEnd());
    return (...args) => {
      if (lifetime.hasEnded) return;
      new Promise((resolve) => resolve(this.run(where, () => listener(...args)))).catch((error: unknown) =>
        this.report(where, error),
      );
    };
  }

  run<T>(where: string, work: () => T): T {
    const origin = { owner: this, claimant: (error: unknown): void => this.report(where, error) };
    return codeOrigin.run(origin, work);
  }

  async waitFor<T>(work: Promise<T>): Promise<T> {
    void this.remote.waitFor(Promise.allSettled([work]).then(() => undefined));
    return await work;
  }

  onEnd(release: () => unknown): () => void {
    // The node's call may cross the cancellation.
    let isCancelled = false;
    const cancel = this.remote.onEnd(async () => void (isCancelled || (await release())));
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  setUnready(reason: string | undefined): void {
    this.remote.setUnready(reason);
  }

  get<T>(token: Token<T>): T {
    if (!this.views.has(token)) {
      const viewFor = this.ports.localService(token);
      this.views.set(
        token,
        viewFor === undefined ? this.ports.injected(token, this.remote.get(token)) : viewFor(this),
      );
    }
    return this.views.get(token) as T;
  }

  child(): RemoteOwner {
    return new RemoteOwner(this.remote.child(), this.ports, this.report);
  }

  end(reason: string): Promise<void> {
    return this.remote.end(reason);
  }

  private watchEnd(): { hasEnded: boolean } {
    const lifetime = { hasEnded: false };
    this.onEnd(() => (lifetime.hasEnded = true));
    return lifetime;
  }
}
