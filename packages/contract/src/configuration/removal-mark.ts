import type { NodeId } from '../ring.js';

const MARK = /^# This machine was node (\d+), and was removed from the cluster\.\s*$/;

/**
 * Appends a comment to the text of a corosync.conf that marks the node as removed from its cluster, and returns the new
 * text.
 */
export function withRemovalMark(text: string, node: NodeId): string {
  return `${text.trimEnd()}\n# This machine was node ${node}, and was removed from the cluster.\n`;
}

/** Finds the mark of this node, or without one the mark of any node. Lines count from 1. */
export function removalIn(text: string, node?: NodeId): { line: number; message: string } | undefined {
  for (const [index, line] of text.split('\n').entries()) {
    const id = MARK.exec(line)?.[1];
    if (id === undefined || (node !== undefined && node !== Number(id))) continue;
    const message = `this machine was node ${id}, and was removed from its cluster, so its daemon stays stopped. To add it again, run "coterie cluster invite" on a member, or give it a corosync.conf that lists it.`;
    return { line: index + 1, message };
  }
  return undefined;
}
