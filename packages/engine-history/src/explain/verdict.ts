import type { NodeId } from '@coterie/sdk';
import type { Change } from './changes.js';

/** Why a membership changed, and what to do about it. */
export const causes = {
  key: 'Give all nodes the same key, crypto_cipher and crypto_hash, then run on every node: coterie reload',
  configuration: 'Copy corosync.conf from one node to the others, then run: coterie reload',
  operator: 'An operator or a program requested this. The log of the node has the details.',
  goodbye: 'The daemon was shut down cleanly. The system log shows by whom.',
  failure: 'Read the log of the node, and run "coterie doctor" there.',
  crash: 'Check the system log of the node for a power loss, a reboot, or a kill, such as by the OOM killer.',
  pause:
    'Look for what starved the daemon of CPU time: a backup, a live migration or snapshot of the VM, swapping.',
  disk: 'Check the latency of the disk with the state folder, and other I/O on it.',
  cut: 'Check the interfaces, cables, switches and firewalls between these nodes.',
  'one-way': 'Check the firewall of the node that receives nothing, and the routes to it.',
  loss: 'Check the interfaces, cables and switches for errors, and the load of the network.',
  mtu: 'Compare the MTU of the interfaces and switches between the nodes, or lower totem.netmtu.',
  late: 'Look for network latency or an overloaded node, or raise the token timeout, totem.token.',
  sick: 'Check the network of the node for packet loss, and its machine for pauses. It rejoins within a minute of the repair.',
  merge: 'A partition has healed.',
  start: 'Nothing is wrong.',
  unknown: 'Ask again when all nodes are back, or give this command copies of their histories.',
} as const;

export type Cause = keyof typeof causes;

/** What speaks for a verdict. */
export interface Evidence {
  /** Milliseconds since the Unix epoch. Undefined if it is about the whole time. */
  readonly at?: number;
  readonly text: string;
}

export interface Finding {
  readonly cause: Cause;
  /** The nodes at fault; with `one-way`, the sender and the node that does not hear it. */
  readonly nodes: readonly NodeId[];
  /**
   * What it may be instead. For example, a history that ends looks the same whether the daemon is dead or still hangs.
   */
  readonly or?: Cause;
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
  /** The other faults of the same incident. */
  readonly also: readonly (Finding & { readonly advice: string })[];
}

/** A finding against one node. `text` says what happened there at that time. */
export function blame(
  cause: Cause,
  { by, at }: { readonly by: NodeId; readonly at: number },
  summary: string,
  text: string,
  ...more: readonly Evidence[]
): Finding {
  return { cause, nodes: [by], summary, evidence: [{ at, text }, ...more] };
}
