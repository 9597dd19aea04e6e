import type { NodeId } from '@coterie/sdk';
import type { Change } from './changes.js';

/** Why a membership changed, and what to do about it. */
export const causes = {
  key: 'Give all nodes the same key, crypto_cipher and crypto_hash, then type there: coterie reload',
  configuration: 'Copy corosync.conf from one node to the others, then type: coterie reload',
  operator: 'Someone wanted this. The log of the node has the rest.',
  goodbye: 'The daemon was stopped in order. The system log says by whom.',
  failure: 'The log of the node says more, and "coterie doctor" there looks for the cause.',
  crash: 'Look in the system log of the node for a power loss, a restart, or a process that was killed.',
  pause:
    'Look for what kept the machine from running the daemon: a backup, a migration of the virtual machine, swapping.',
  disk: 'Check the disk of the state folder, and what else writes to it.',
  cut: 'Check the interfaces, cables, switches and firewalls between these nodes.',
  'one-way': 'Check the firewall of the node that hears nothing, and the routes to it.',
  loss: 'Check the interfaces, cables and switches for errors, and the load of the network.',
  mtu: 'Compare the MTU of the interfaces and switches between the nodes, or write a smaller totem.netmtu.',
  late: 'Look for what keeps the network or a node busy, or raise totem.token.',
  merge: 'The nodes ran apart, and hear each other again.',
  start: 'Nothing is wrong.',
  unknown: 'Ask again when all nodes are back, or give this command copies of their histories.',
} as const;

export type Cause = keyof typeof causes;

/** What speaks for a verdict. */
export interface Evidence {
  /** Milliseconds since the Unix epoch. Undefined: it is about the whole time. */
  readonly at?: number;
  readonly text: string;
}

export interface Finding {
  readonly cause: Cause;
  /** The nodes at fault; with `one-way`, the sender and the node that does not hear it. */
  readonly nodes: readonly NodeId[];
  readonly summary: string;
  readonly evidence: readonly Evidence[];
}

export interface Verdict extends Finding {
  /** The change in words. */
  readonly title: string;
  readonly change: Change;
  /** The number of changes that followed one another, with this one. */
  readonly changes: number;
  /** The first of them. */
  readonly first: Change;
  readonly advice: string;
}
