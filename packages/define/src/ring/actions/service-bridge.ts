import { Owner } from '@coterie/contract';
import { describeToken, type PerProcessServices } from '@coterie/contract/host';
import { explain } from '../../handlers/explain.js';
import type { AttemptOperation, FromChild, StartMessage } from '../../workers/actions/protocol.js';
import type { Packed } from '../../workers/services/packed.js';
import { type ObjectMessage, type Outcome, RemoteObjects } from '../../workers/services/remote-objects.js';
import { AttemptScope, type Injection } from './attempt-scope.js';
import { ProcessOwners } from './process-owners.js';

export interface BridgePorts {
  readonly injection: Injection;
  readonly services: PerProcessServices | undefined;
  strayError(error: string, action?: string): void;
}

/** The node's side of the services that one process of actions uses. */
export class ServiceBridge {
  private readonly objects: RemoteObjects;
  private readonly owners: ProcessOwners;
  private readonly attempts = new Map<number | undefined, AttemptScope>();

  constructor(
    private readonly ports: BridgePorts,
    send: (message: ObjectMessage) => void,
    stopProcess: () => Promise<void>,
  ) {
    this.owners = new ProcessOwners(ports.injection.owner, ports.services, stopProcess);
    this.objects = new RemoteObjects({
      send,
      strayError: (error) => ports.strayError(explain(error)),
    });
  }

  packDependent(): Packed {
    return this.objects.pack(this.owners.engine);
  }

  /** @throws what `forOwner` of a service throws */
  begin(attempt: number): Pick<StartMessage, 'owner' | 'injected'> {
    const { injection } = this.ports;
    const share = (value: unknown): Packed => this.objects.share(value);
    const scope = new AttemptScope(injection);
    this.attempts.set(attempt, scope);
    const injected = new Map<string, Packed | Packed[]>();
    let owner: Owner | undefined;
    for (const [key, token] of Object.entries(injection.tokens)) {
      if (token === Owner || injection.isPerProcess(token)) owner = scope.owner;
      else if (describeToken(token).isExtensionPoint)
        injected.set(key, (scope.get(key) as unknown[]).map(share));
      else injected.set(key, share(scope.get(key)));
    }
    return { owner: share(owner), injected };
  }

  scopeOf(attempt: number): AttemptScope | undefined {
    return this.attempts.get(attempt);
  }

  /** Releases what an attempt has acquired. */
  end(attempt: number): void {
    const scope = this.attempts.get(attempt);
    this.attempts.delete(attempt);
    scope?.end();
  }

  perform(operation: AttemptOperation, write: (outcome: Outcome) => void): void {
    const scope = this.attempts.get(operation.attempt);
    const perform = (): Outcome => this.objects.perform(operation);
    const outcome = this.asAction(() => scope?.run(perform) ?? perform());
    this.objects.deliver(outcome, write);
  }

  receive(message: ObjectMessage | Extract<FromChild, { kind: 'uncaught' }>): void {
    if (message.kind !== 'uncaught') return this.asAction(() => this.objects.receive(message));
    const error = Object.assign(new Error(message.message), { name: message.name, stack: message.stack });
    this.ports.services?.passOn(this.ports.injection.owner, 'an action', error);
  }

  close(): void {
    this.asAction(() => this.objects.close());
    for (const scope of this.attempts.values()) scope.end();
    this.owners.end('the process of its actions has ended');
  }

  /** The stray errors of a child owner suspend no engine. */
  private asAction<T>(work: () => T): T {
    return this.owners.engine.inNode.owner.run('an action', work);
  }
}
