import type { Database, NodeId } from '@coterie/sdk';

export const HEALTH_URL = '/readyz?quorate&starved';
const STARVED_KEYS = 'runtime.ring.starved.';
const STARVED_LINE = /^starved: ([\d ]+)$/m;

/** The answer to a readiness probe. */
export interface Readiness {
  readonly ready: boolean;
  /** The text `ready`, or a description of why the member is not ready. */
  readonly reason: string;
  /**
   * The members that are short of CPU time and therefore slow down all other members. Absent if there are none. This
   * property does not affect `ready`.
   */
  readonly starved?: readonly NodeId[];
}

/** What the node adds to the answer of the metrics plugin. */
export function healthDetails(url: string, database: Pick<Database, 'keys'>): string {
  if (url !== HEALTH_URL) return '';
  const nodes = Array.from(database.keys(STARVED_KEYS), (key) => key.slice(STARVED_KEYS.length));
  return nodes.length === 0 ? '' : `starved: ${nodes.join(' ')}\n`;
}

export function readinessOf({ status, body }: { readonly status: number; readonly body: string }): Readiness {
  const starved = STARVED_LINE.exec(body)?.[1]
    ?.split(' ')
    .map(Number)
    .sort((a, b) => a - b);
  return {
    ready: status === 200,
    reason: body.replace(STARVED_LINE, '').trim(),
    ...(starved && { starved }),
  };
}
