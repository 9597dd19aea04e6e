import { AsyncLocalStorage } from 'node:async_hooks';
import { type ChildOwner, Owner, type Token } from '@coterie/contract';
import { describeToken } from '@coterie/contract/host';
import { explain } from '../../handlers/explain.js';
import { frameOf } from '../../workers/actions/frames.js';
import { frameOfOperation } from '../../workers/actions/protocol.js';
import {
  type ObjectMessage,
  type Operation,
  type Outcome,
  RemoteObjects,
  type ServiceUser,
} from '../../workers/services/remote-objects.js';
import type { BridgePorts } from './service-bridge.js';

const failures = new AsyncLocalStorage<ServiceUser['fail']>();

/**
 * Gives the actions of a test the proxies of production, although they run in the node's thread. Messages are
 * serialised only to check their size, because V8 would deserialise them outside the realm of a test in Jest.
 */
export class TestBridge {
  private readonly node: RemoteObjects;
  private readonly child: RemoteObjects;

  constructor(private readonly ports: BridgePorts) {
    const strayError = (error: unknown): void => ports.strayError(explain(error));
    this.node = new RemoteObjects({ strayError, send: (message) => deliver(message, this.child) });
    this.child = new RemoteObjects({
      strayError,
      send: (message) => deliver(message, this.node),
      block: (operation) => this.perform(operation),
      user: () => ({ run: AsyncLocalStorage.snapshot(), fail: failures.getStore() ?? strayError }),
    });
  }

  /** Runs the function of an attempt. `fail` gets the errors that none of its calls can throw. */
  run<T>(fail: ServiceUser['fail'], work: () => T): T {
    return failures.run(fail, work);
  }

  /** Returns a service in the form in which the process of an action would receive it. */
  proxyOf(token: symbol, service: unknown): unknown {
    if (token === Owner) return this.ownerOf(service as ChildOwner);
    if (this.ports.injection.isPerProcess(token)) return service;
    const share = (value: unknown): unknown => this.child.unpack(this.node.share(value));
    return describeToken(token).isExtensionPoint
      ? (service as unknown[]).map(share)
      : this.child.injected(token, share(service));
  }

  private ownerOf(owner: ChildOwner): ChildOwner {
    const replaced = {
      get: (token: Token<unknown>) => this.proxyOf(token, owner.get(token)),
      child: () => this.ownerOf(owner.child()),
    };
    return new Proxy(owner, {
      get(_, key): unknown {
        if (key === 'get' || key === 'child') return replaced[key];
        const member: unknown = Reflect.get(owner, key);
        return typeof member === 'function' && key !== 'constructor' ? member.bind(owner) : member;
      },
    });
  }

  private perform(operation: Operation): Outcome {
    frameOfOperation(operation);
    let written!: Outcome;
    this.node.deliver(this.node.perform(operation), (outcome) => frameOf((written = outcome)));
    return written;
  }
}

function deliver(message: ObjectMessage, receiver: RemoteObjects): void {
  frameOf(message);
  // The fake timers of test runners replace `queueMicrotask`.
  void Promise.resolve().then(() => receiver.receive(message));
}
