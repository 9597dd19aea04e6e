import type { NodeId } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import { LATEST } from '../status/keys.js';

/** From the most severe on. */
export const severities = ['error', 'warning', 'info', 'debug', 'trace'] as const;
export type Severity = (typeof severities)[number];

/** A line of a node's log. */
export interface LogEntry {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly node: NodeId;
  readonly severity: Severity;
  readonly text: string;
}

/** Returns undefined if the line makes no sense. @param ahead milliseconds that the clock of the node is ahead */
export function entryOf(line: string, node: NodeId, ahead: number): LogEntry | undefined {
  const said = attempt((): unknown => JSON.parse(line));
  if (typeof said !== 'object' || said === null) return undefined;
  const { at, severity, text } = said as Record<string, unknown>;
  const known = severities.find((each) => each === severity);
  if (typeof at !== 'number' || typeof text !== 'string' || known === undefined) return undefined;
  const time = at - ahead;
  return Math.abs(time) <= LATEST ? { at: time, node, severity: known, text } : undefined;
}
