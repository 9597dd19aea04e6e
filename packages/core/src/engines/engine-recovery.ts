import type { Peers, Recovery } from '@coterie/contract/host';
import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';

/** The SDK's `Recovery` for one instance of an engine. */
export class EngineRecovery implements Recovery, RingFollower {
  constructor(private readonly instance: Instance) {}

  get peers(): Peers | undefined {
    const { inventory, identity, participation } = this.instance;
    return inventory.peers(identity.name, participation.speakers);
  }

  get carriesOver(): boolean {
    return this.instance.carryOver?.wanted() ?? false;
  }

  exclude(reason: string | undefined): void {
    const { participation, guard } = this.instance;
    const before = participation.excluded;
    participation.excluded = participation.suspended = reason;
    participation.active &&= reason === undefined;
    if (reason === before) return;
    if (reason !== undefined)
      guard.log.error(`keeps its state and stays out, because ${reason}`, {
        code: 'COTERIE_E_STATE_CONFLICT',
      });
    this.instance.showParticipation();
  }

  restart(reason: string): void {
    this.instance.restart(reason);
  }

  setAside(reason: string, backup: string): void {
    this.discarded(reason, `a backup goes to the file ${backup}`);
  }

  discarded(reason: string, kept: string): void {
    const { guard, stateKeys, identity } = this.instance;
    const message = `this node discards its state, because ${reason}; ${kept}`;
    guard.log.error(message, { code: 'COTERIE_E_STATE_DISCARDED' });
    stateKeys.discarded(identity.name, message);
  }

  loadStore(): undefined {
    const { carryOver, identity, participation } = this.instance;
    const state = carryOver?.states.get(identity.name);
    carryOver?.states.delete(identity.name);
    if (state !== undefined) participation.custodian?.import(state);
  }

  /** The node has left its ring by now, so the state has every write that was acknowledged with it. */
  end(): void {
    const { carryOver, identity, participation, guard } = this.instance;
    if (!this.carriesOver || participation.disabled) return;
    const state = guard.runLocal('keeping the state', () => participation.custodian?.export(), undefined);
    if (state !== undefined) carryOver!.states.set(identity.name, state);
  }
}
