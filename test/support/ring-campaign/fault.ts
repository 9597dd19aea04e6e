import type { NodeId } from '@coterie/sdk';
import type { LineConditions, RingIdDamage, Loss } from '@coterie/testkit';

/**
 * A fault, described in a form that can be stored as JSON. Times are in milliseconds, probabilities range from 0 to 1,
 * and a limit of null means no limit. In a fault that affects a program, `group` selects the node's program in that
 * process group.
 */
export type Fault =
  | { readonly kind: 'partition'; readonly groups: readonly (readonly NodeId[])[] }
  | { readonly kind: 'oneWay' | 'mesh'; readonly from: NodeId; readonly to: NodeId }
  | { readonly kind: 'heal' }
  | { readonly kind: 'loss'; readonly loss: Loss }
  | { readonly kind: 'duplication'; readonly rate: number }
  | { readonly kind: 'reordering'; readonly rate: number; readonly lateness: number }
  | { readonly kind: 'jitter'; readonly time: number }
  | { readonly kind: 'bandwidth'; readonly bytes: number | null }
  | {
      readonly kind:
        | 'crash'
        | 'crashBehindToken'
        | 'kill'
        | 'respawn'
        | 'mute'
        | 'deafen'
        | 'leave'
        | 'restart'
        | 'start'
        | 'diskFull'
        | 'syncFailure';
      readonly node: NodeId;
    }
  | { readonly kind: 'pause' | 'stall' | 'wallClock'; readonly node: NodeId; readonly time: number }
  | { readonly kind: 'damage'; readonly node: NodeId; readonly how: RingIdDamage }
  | {
      readonly kind: 'slowClient';
      readonly node: NodeId;
      readonly group: string;
      readonly pace: number | null;
    }
  | { readonly kind: 'deadClient' | 'groupLeave'; readonly node: NodeId; readonly group: string }
  | { readonly kind: 'reload'; readonly token: number }
  | LinkFault
  /** No fault was injected, because there was no node or program that it could affect. */
  | { readonly kind: 'nothing' };

/** A fault that applies only to transports with sockets. If `from` or `to` is null, it stands for all nodes. */
export type LinkFault =
  | {
      readonly kind: 'link';
      readonly link: number;
      readonly from: NodeId | null;
      readonly to: NodeId | null;
      readonly bothWays: boolean;
      readonly conditions: Partial<LineConditions>;
    }
  | { readonly kind: 'interface'; readonly node: NodeId; readonly link: number; readonly mtu: number | null }
  /** All nodes rotate to another key. `pace` is the duration of each step, in milliseconds. */
  | { readonly kind: 'newKey'; readonly key: number; readonly pace: number }
  /**
   * An intruder sends the node `bytes` bytes of garbage, both from the addresses of the node's peers and from an
   * unknown address. After `time` milliseconds, it also replays old datagrams from those peers.
   */
  | {
      readonly kind: 'intruder';
      readonly node: NodeId;
      readonly link: number;
      readonly time: number;
      readonly bytes: number;
    }
  /** The node restarts with a key that no other node has. */
  | { readonly kind: 'wrongKey'; readonly node: NodeId };

/** Describes a fault in one human-readable line. */
export function describeFault(fault: Fault): string {
  switch (fault.kind) {
    case 'partition':
      return `partition ${fault.groups.map((group) => `[${group.join(' ')}]`).join(' ')}`;
    case 'oneWay':
      return `cut ${fault.from} > ${fault.to}`;
    case 'mesh':
      return `cut ${fault.from} - ${fault.to}`;
    case 'loss':
      return `loss ${JSON.stringify(fault.loss)}`;
    case 'duplication':
      return `duplication ${percent(fault.rate)}`;
    case 'reordering':
      return `reordering ${percent(fault.rate)} by up to ${fault.lateness.toFixed(0)} ms`;
    case 'jitter':
      return `jitter ${fault.time.toFixed(1)} ms`;
    case 'bandwidth':
      return fault.bytes === null ? 'bandwidth unlimited' : `bandwidth ${fault.bytes.toFixed(0)} bytes/ms`;
    case 'heal':
    case 'nothing':
      return fault.kind;
    case 'crash':
    case 'kill':
    case 'mute':
    case 'deafen':
    case 'leave':
    case 'start':
      return `${fault.kind} ${fault.node}`;
    case 'crashBehindToken':
      return `crash ${fault.node} behind its token`;
    case 'respawn':
      return `kill and start ${fault.node}`;
    case 'restart':
      return `crash and start ${fault.node}`;
    case 'diskFull':
      return `disk of ${fault.node} is full`;
    case 'syncFailure':
      return `disk of ${fault.node} fails to sync`;
    case 'pause':
    case 'stall':
      return `${fault.kind} ${fault.node} for ${fault.time.toFixed(0)} ms`;
    case 'wallClock':
      return `clock of ${fault.node} jumps by ${fault.time} ms`;
    case 'damage':
      return `crash ${fault.node}, ring id ${fault.how}`;
    case 'slowClient':
      return `${fault.group} of ${fault.node} ${fault.pace === null ? 'reads no event' : `takes ${fault.pace} ms to read an event`}`;
    case 'deadClient':
      return `kill ${fault.group} of ${fault.node}`;
    case 'groupLeave':
      return `${fault.group} of ${fault.node} leaves its group`;
    case 'reload':
      return `reload with token ${fault.token}`;
    case 'link': {
      const from = fault.from ?? 'all';
      const to = fault.to ?? 'all';
      const where = `${from} ${fault.bothWays ? '-' : '>'} ${to}`;
      return `link ${fault.link} of ${where}: ${JSON.stringify(fault.conditions)}`;
    }
    case 'interface':
      return `interface ${fault.link} of ${fault.node} ${fault.mtu === null ? 'is down' : `has an MTU of ${fault.mtu}`}`;
    case 'newKey':
      return `key ${fault.key}, ${fault.pace.toFixed(0)} ms a step`;
    case 'intruder':
      return `on link ${fault.link} ${fault.node} receives replayed packets ${fault.time.toFixed(0)} ms late, and ${fault.bytes} bytes of garbage`;
    case 'wrongKey':
      return `crash and start ${fault.node} with another key`;
  }
}

function percent(rate: number): string {
  return `${(100 * rate).toFixed(0)} %`;
}
