import { type Problem, reportProblem, type Timer } from '@coterie/contract';
import type { ActionFailure } from '../../storage/action-rows.js';
import type { Peers } from '../peers.js';
import type { Ports } from '../ports.js';
import { Prefix, firstWith, type Keyspace } from '../../storage/keyspace.js';
import { firstTimers } from '../../storage/timer-queue.js';

const REFRESH_MS = 500;
const MAX_NAMES_SHOWN = 5;

/** Reports to the operator the timers, cron jobs and actions that fail, or for which no member has code. */
export class WorkReport {
  private readonly timer: Timer;

  constructor(
    private readonly engine: string,
    private readonly ports: Ports,
    keyspace: () => Keyspace,
    private readonly peers: Peers,
  ) {
    this.timer = ports.Timers.timer(() => {
      // The members are announcing their code again.
      if (ports.Cluster.synchronising) return this.changed();
      this.show(this.failing(keyspace()), this.stranded(keyspace()));
    });
  }

  changed(): void {
    if (!this.timer.running) this.timer.start(REFRESH_MS);
  }

  stop(): void {
    this.show(undefined, undefined);
  }

  private show(failing: Problem | undefined, stranded: Problem | undefined): void {
    reportProblem(this.ports.Database, this.engine, 'failing', failing);
    reportProblem(this.ports.Database, this.engine, 'stranded', stranded);
  }

  private failing(keyspace: Keyspace): Problem | undefined {
    const { engine } = this;
    const [, text] = firstWith(keyspace, Prefix.failure) ?? [];
    if (text === undefined) return undefined;
    const { action, error } = JSON.parse(text) as ActionFailure;
    return {
      what: `The engine ${engine} has failed work, such as ${action}: ${error}`,
      hint: `"coterie inspect ${engine} --failing" lists the failed work. Fix the cause and run "coterie action retry ${engine} --all", or delete the work with "coterie action drop".`,
    };
  }

  private stranded(keyspace: Keyspace): Problem | undefined {
    const { engine } = this;
    const names = firstTimers(keyspace)
      .map(({ command }) => command)
      .filter((name) => this.peers.noneRuns(name));
    if (names.length === 0) return undefined;
    return {
      what: `The engine ${engine} has scheduled work for which no member has code: ${names.slice(0, MAX_NAMES_SHOWN).join(', ')}.`,
      hint: `Deploy code with that name again, or delete the work with: coterie action drop ${engine} --name ${names[0]}`,
    };
  }
}
