import { reportProblem, type Database, type Nodelist, type Problem, type Timer } from '@coterie/sdk';
import type { DaemonPrograms } from './daemon-programs.js';
import type { Ports, Program } from './program.js';

/** The delay before problems are reported. It is longer than an orderly handover of a singleton takes. */
const DELAY_MS = 500;
const MAX_NAMES = 10;

/**
 * The problems, keyed by the kind that the metric `coterie_problem` shows. The names of the affected programs are
 * appended to `what`.
 */
const PROBLEMS = {
  singleton_down: {
    what: 'A singleton runs on no node',
    hint: 'Run "coterie sam list" on each node to see why, and "coterie sam start NAME" to start the program on that node. With "policy: always" and "retry_after", the program restarts automatically.',
  },
  no_standby: {
    what: 'A singleton has no standby, so it cannot move',
    hint: 'Run "coterie sam list" on the other nodes to see why. Their configuration must contain the program\'s section. If the program was stopped or has failed there, run "coterie sam start NAME".',
  },
  singleton_conflict: {
    what: 'A singleton of other nodes also runs here, without its lock',
    hint: 'Add "singleton: yes" to the program\'s section on that node, and run "coterie reload".',
  },
  program_failing: {
    what: 'A program keeps failing',
    hint: 'Run "coterie status" on that node to see the cause.',
  },
} as const satisfies Record<string, Problem>;

type Kind = keyof typeof PROBLEMS;

/** Reports what is wrong with this node's programs, so that `coterie status` shows it on all nodes. */
export class ProgramProblems {
  private readonly timer: Timer;

  constructor(
    private readonly programs: DaemonPrograms,
    private readonly ports: Ports,
    private readonly database: Database,
    private readonly nodelist: Nodelist,
  ) {
    this.timer = ports.timers.timer(() => this.report());
  }

  /** Schedules a new report. Call this when a program, the ring or a node's role for a singleton has changed. */
  changed(): void {
    if (!this.timer.running) this.timer.start(DELAY_MS);
  }

  private report(): void {
    const found = this.programs.active().map((program) => {
      const { name } = program.section;
      const kinds = [this.placementProblem(program)];
      if (!program.stopped && this.ports.ledger.keepsFailing(name)) kinds.push('program_failing');
      return { name, kinds };
    });
    for (const kind of Object.keys(PROBLEMS) as Kind[]) {
      const names = found.filter(({ kinds }) => kinds.includes(kind)).map(({ name }) => name);
      const { what, hint } = PROBLEMS[kind];
      const problem = names.length === 0 ? undefined : { what: `${what}: ${listed(names)}.`, hint };
      reportProblem(this.database, 'sam', kind, problem);
    }
  }

  private placementProblem({ section, supervision }: Program): Kind | undefined {
    const { cluster, singletons } = this.ports;
    const holders = singletons.roster.holders(section.name);
    const standbys = singletons.roster.standbys(section.name);
    if (!section.singleton)
      return !supervision.idle && holders.length + standbys.length > 0 ? 'singleton_conflict' : undefined;
    // Without quorum, this node cannot tell whether the singleton is running in another partition.
    if (!cluster.quorate) return undefined;
    if (holders.length === 0) return 'singleton_down';
    // Only the node that holds the lock knows whether a one-shot job has finished.
    if (!holders.includes(cluster.nodeId)) return undefined;
    if (supervision.completed && section.policy === 'quit') return undefined;
    if (supervision.process === undefined) return 'singleton_down';
    return standbys.length === 0 && this.nodelist.nodes.length > 1 ? 'no_standby' : undefined;
  }
}

/** Lists the names in sorted order, so that all nodes produce the same text and `coterie status` shows it only once. */
function listed(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return names.toSorted().slice(0, MAX_NAMES).join(', ') + more;
}
