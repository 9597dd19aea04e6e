import type { Client, Clients, Cluster, NodeId, View } from '@coterie/sdk';
import {
  ClientEvent,
  Configuration,
  MAX_MEMBERS,
  RingConfiguration,
  type Address,
} from './client-messages.js';
import type { Groups, Process } from './groups.js';
import { HeldEvents, type Change, type Known } from './held-events.js';
import type { LocalProcesses } from './local-processes.js';
import { Reason } from './ring-messages.js';
import type { SynchronisationEvents } from './synchronisation.js';

/** Notifies this node's clients of changes to their groups and to the ring, and updates their connections' state. */
export class Notices implements SynchronisationEvents {
  readonly held = new HeldEvents((group, change) => this.send(group, change));
  /** The view that was activated last. */
  private view: View;

  constructor(
    private readonly cluster: Cluster,
    private readonly clients: Clients,
    private readonly groups: Groups,
    private readonly local: LocalProcesses,
  ) {
    this.view = cluster.view;
  }

  /**
   * Notifies a group's local members of a change in membership. This is the first event that a joining process
   * receives, and the last event that a leaving process receives.
   */
  changed(group: string, joined: readonly Address[], left: readonly Address[]): void {
    const arrived = this.own(group, joined);
    for (const connection of arrived) {
      connection.state = 'joined';
      this.local.attach(connection);
    }
    const listeners = this.local.in(group);
    for (const connection of this.own(group, left)) {
      connection.state = 'unjoined';
      this.local.remove(connection);
    }
    if (listeners.length === 0) return;
    for (const connection of listeners) connection.configurationSent();
    this.held.change(group, { ...this.known(group), joined, left, listeners });
  }

  nodesLeft(nodes: ReadonlySet<NodeId>, processes: ReadonlyMap<string, readonly Process[]>): void {
    for (const group of [...new Set([...processes.keys(), ...this.held.groups])].sort()) {
      if (this.held.has(group)) {
        for (const connection of this.local.in(group)) connection.configurationSent();
        this.held.ringChanged(group, nodes, Reason.NODE_DOWN);
      } else {
        const left = processes.get(group) ?? [];
        this.changed(
          group,
          [],
          left.map((process) => ({ ...process, reason: Reason.NODE_DOWN })),
        );
      }
    }
  }

  /** Returns the current state of a group. The programs see the same state, provided that no events are being held. */
  known(group: string): Known {
    const processes = this.groups.find(group)?.processes ?? [];
    return { members: processes.map(addressOf), remaining: this.local.in(group) };
  }

  activated(view: View): void {
    this.view = view;
    this.ring(this.clients);
  }

  private ring(to: Client | Clients): void {
    const { ring, members } = this.view;
    to.dispatch(ClientEvent.RING, RingConfiguration, { ...ring, members });
  }

  private send(group: string, { members, left, joined, listeners }: Change): void {
    const event = {
      group,
      members: members.slice(0, MAX_MEMBERS),
      left: left.slice(0, MAX_MEMBERS),
      joined: joined.slice(0, MAX_MEMBERS),
    };
    for (const { client } of listeners) client.dispatch(ClientEvent.CONFIGURATION, Configuration, event);
    for (const connection of this.own(group, joined)) {
      if (connection.wantsRing) this.ring(connection.client);
      connection.wantsRing = false;
    }
  }

  private own(group: string, addresses: readonly Address[]) {
    return addresses
      .filter(({ nodeId }) => nodeId === this.cluster.nodeId)
      .map(({ pid }) => this.local.find(group, pid))
      .filter((connection) => connection !== undefined);
  }
}

/** Returns the list entry for a process that has neither just joined nor just left. */
export function addressOf({ nodeId, pid }: Process): Address {
  return { nodeId, pid, reason: 0 };
}
