import type { ChildOwner, Owner } from '@coterie/contract';
import type { PerProcessService, PerProcessServices } from '@coterie/contract/host';
import { onAbort } from '@coterie/contract/portable';
import type { Dependent, Provider } from '../../workers/services/process-services.js';

/** The owners that the engine and its services with `perProcess` have for one process of actions. */
export class ProcessOwners {
  readonly engine: Dependent;
  private readonly providers = new Map<Owner, Provider>();
  private readonly all: ChildOwner[] = [];

  /** @param stopProcess called when one of those services ends in the node, which waits for it */
  constructor(
    engine: Owner,
    private readonly services: PerProcessServices | undefined,
    private readonly stopProcess: () => Promise<void>,
  ) {
    this.engine = this.dependentOf(engine);
  }

  end(reason: string): void {
    for (const owner of this.all) void owner.end(reason);
  }

  private dependentOf(parent: Owner): Dependent {
    const owner = parent.child();
    this.all.push(owner);
    const report = (where: string, error: unknown): void =>
      owner.bind(`${where}, in a process of actions,`, () => {
        throw error;
      })();
    const used = this.services?.usedBy(parent) ?? [];
    return {
      inNode: { owner, report },
      providers: new Map(used.map((each) => [each.token, this.providerOf(each)])),
    };
  }

  private providerOf({ owner, source }: PerProcessService): Provider {
    if (!this.providers.has(owner)) {
      const provider = { ...this.dependentOf(owner), source };
      const stop = (): void => void owner.waitFor(Promise.resolve().then(this.stopProcess));
      provider.inNode.owner.onEnd(onAbort(owner.signal, stop));
      this.providers.set(owner, provider);
    }
    return this.providers.get(owner)!;
  }
}
