import { type Codec, CsError, empty } from '@coterie/contract';
import { CallContexts, hasOperator, RequestId } from '../wire/index.js';
import type { Link } from './host.js';

/**
 * Sends the contexts of calls to a node that has call hooks, and the operators of commands to any node. Before the first
 * context it asks the node whether it has hooks. A client without contexts never asks.
 */
export class ContextLink implements Link {
  private hasHooks: boolean | undefined;
  /** The requests that wait for the node's answer, in their order. */
  private held: (() => void)[] | undefined;
  private unanswered = 0;

  constructor(private readonly link: Link) {}

  /** @param contexts those of the calls in the request, if any has one */
  send<T>(id: number, codec: Codec<T>, value: T, contexts?: readonly string[]): void {
    const hasContext =
      contexts !== undefined &&
      (this.hasHooks === false
        ? id === RequestId.calls && contexts.some(hasOperator)
        : contexts.some(Boolean));
    if (hasContext && this.hasHooks === undefined && this.held === undefined) {
      this.held = [];
      this.negotiate();
    }
    if (this.held !== undefined) return void this.held.push(() => this.send(id, codec, value, contexts));
    if (hasContext) this.link.send(RequestId.contexts, CallContexts, contexts);
    this.link.send(id, codec, value);
  }

  ask<T>(id: number, codec: Codec<T>, value: T, answered: (error: number) => void): void {
    if (this.held !== undefined) return void this.held.push(() => this.ask(id, codec, value, answered));
    this.unanswered++;
    this.link.ask(id, codec, value, (error) => {
      this.unanswered--;
      if (this.held !== undefined) this.negotiate();
      answered(error);
    });
  }

  on<T>(id: number, codec: Codec<T>, handler: (event: T) => void): void {
    this.link.on(id, codec, handler);
  }

  close(): Promise<void> {
    this.held?.splice(0);
    return this.link.close();
  }

  private negotiate(): void {
    // Responses are matched by their order, and this one would overtake that of an attach.
    if (this.unanswered > 0) return;
    // Without this announcement, the node would ask for the contexts of all calls in order to learn the operators.
    this.link.send(RequestId.contexts, CallContexts, []);
    this.link.ask(RequestId.hasHooks, empty, undefined, (error) => {
      const { held = [] } = this;
      this.hasHooks = error === CsError.OK;
      this.held = undefined;
      for (const request of held) request();
    });
  }
}
