import type { Finding } from '@coterie/cli-kit';
import type { DatabaseValue } from '@coterie/sdk';

/** What a plugin has reported about this node or a member, or what a member has said about one of its engines. */
export interface PluginProblem extends Finding {
  /** Undefined for this node. */
  readonly node: number | undefined;
  readonly source: string;
  readonly kind: string;
}

const REPORTED = /^runtime\.(?:peers\.(\d+)\.)?problem\.([^.]+)\.([^.]+)$/;
const OF_PEER = /^runtime\.peers\.(\d+)\.(?:state\.problem|services)\.([^.]+)\.([^.]+)$/;
/** This node finds that itself. */
const KNOWN_HERE = 'diverged';
/** The kinds of problems with the state that suspend an engine. */
const SUSPENSIONS = ['failed', 'conflict', 'foreign', 'unreadable'];
/** For this node, `programFindings` says more. */
const OWN_PROGRAMS = 'runtime.problem.sam.program_failing';
const PEER_HINT =
  'Run "coterie status" on that node to see what to do. Do not stop another node until the problem is fixed.';

export function pluginProblems(keys: ReadonlyMap<string, DatabaseValue>): PluginProblem[] {
  return [...keys].flatMap(([key, { value }]): PluginProblem[] => {
    const reported = REPORTED.exec(key);
    const [, id, source, kind] = reported ?? OF_PEER.exec(key) ?? [];
    if (source === undefined || kind === undefined || kind === KNOWN_HERE || key === OWN_PROGRAMS) return [];
    const about = {
      node: id === undefined ? undefined : Number(id),
      source,
      kind,
      severity: 'warning',
    } as const;
    const [what = '', hint = ''] = String(value).split('\n');
    if (reported !== null) return [{ ...about, what, hint }];
    const explains = (other: string): boolean =>
      keys.has(`runtime.peers.${id}.state.problem.${source}.${other}`);
    if (kind === 'held' && SUSPENSIONS.some(explains)) return [];
    const verb = kind === 'held' ? 'does not serve: ' : kind === 'failure' ? 'has failed: ' : '';
    return [{ ...about, what: `The engine ${source} ${verb}${what}.`, hint: PEER_HINT }];
  });
}
