import { type ChildOwner, CoterieError, type Owner } from '@coterie/contract';
import {
  describeToken,
  importProvision,
  injectedParameters,
  type ProvisionSource,
} from '@coterie/contract/host';
import { unlessAborted } from '@coterie/contract/portable';
import { explain } from '../../handlers/explain.js';
import { RemoteOwner, type RemoteOwnerPorts } from './remote-owner.js';

const START_TIMEOUT_MS = 10_000;

/** An engine or a service with `perProcess`, as the node describes it to the child. It is data with proxies in it. */
export interface Dependent {
  /** Those of its dependencies that have `perProcess`. */
  readonly providers: ReadonlyMap<symbol, Provider>;
  readonly inNode: {
    /** Ends with the process. */
    readonly owner: ChildOwner;
    /** Logs an error under the name of its plugin. */
    report(where: string, error: unknown): void;
  };
}

export interface Provider extends Dependent {
  readonly source: ProvisionSource;
}

interface Instance {
  readonly viewFor: (user: Owner) => unknown;
  stop(): Promise<void>;
}

/** This process's instances of the services with `perProcess`. */
export class ProcessServices {
  private readonly starts = new Map<Provider, Promise<void>>();
  /** In the order of their starts. */
  private readonly instances = new Map<Provider, Instance>();

  /** @param runAs runs work so that the callbacks which it passes to the node are the owner's code too */
  constructor(
    private readonly ports: Omit<RemoteOwnerPorts, 'localService'>,
    private readonly runAs: <T>(owner: Owner, where: string, work: () => T) => T,
  ) {}

  /**
   * Starts the services that `dependent` needs. After a failure, the next call makes a new instance.
   * @throws CoterieError COTERIE_E_SERVICE_START
   */
  async startFor({ providers }: Dependent): Promise<void> {
    for (const [token, provider] of providers) {
      await this.startFor(provider);
      const failed = (cause: unknown): never => {
        this.starts.delete(provider);
        const what = `the service ${describeToken(token).name} did not start in the process of the action`;
        throw new CoterieError('COTERIE_E_SERVICE_START', `${what}: ${explain(cause)}`);
      };
      if (!this.starts.has(provider)) this.starts.set(provider, this.start(provider).catch(failed));
      await this.starts.get(provider);
    }
  }

  ownerFor({ providers, inNode }: Dependent, remote: ChildOwner): RemoteOwner {
    const localService = (token: symbol): Instance['viewFor'] | undefined =>
      this.instances.get(providers.get(token)!)?.viewFor;
    return new RemoteOwner(remote, { ...this.ports, localService }, (where, error) =>
      inNode.report(where, error instanceof Error ? error : explain(error)),
    );
  }

  async stop(): Promise<void> {
    await Promise.allSettled(this.starts.values());
    for (const instance of [...this.instances.values()].reverse()) await instance.stop();
  }

  private async start(provider: Provider): Promise<void> {
    const { source, inNode } = provider;
    const owner = this.ownerFor(provider, inNode.owner.child());
    const run = <T>(where: string, work: () => T): T => this.runAs(owner, where, work);
    try {
      const { useClass, lifecycle } = await run('its module', () => importProvision(source));
      const values = injectedParameters(useClass).map((each) => owner.get(each!.token));
      const service = run('the constructor', () => lifecycle.serviceOf(new useClass(...(values as never[]))));
      const stop = (): Promise<void> =>
        owner
          .end('its process is ending')
          .then(async () => void (await run('stop', () => lifecycle.stop?.(service))))
          .catch((error: unknown) => inNode.report('stop', error));
      const started = run('start', async () => await lifecycle.start?.(service));
      const timeout = AbortSignal.timeout(Math.ceil(lifecycle.startTimeout ?? START_TIMEOUT_MS));
      await unlessAborted(started, timeout).catch((error: unknown) => {
        // A start that succeeds too late has opened connections, and a client whose start fails may go on reconnecting.
        void started
          .then(stop, async () => run('stop', () => lifecycle.stop?.(service)))
          .catch(() => undefined);
        throw error;
      });
      const viewFor = (user: Owner): unknown =>
        lifecycle.forOwner === undefined
          ? service
          : run('forOwner', () => lifecycle.forOwner!(service, user));
      this.instances.set(provider, { viewFor, stop });
    } catch (error) {
      void owner.end('it did not start');
      throw error;
    }
  }
}
