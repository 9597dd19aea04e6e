import { formatProblem, planReload, type Configuration, type Reload } from '@coterie/config';
import type { Executive } from '@coterie/core';
import type { ConfigurationFile, ReloadReport } from '@coterie/sdk';

/** The corosync.conf of a simulated node, for engines that have it read again. */
export class SimulatedConfigurationFile implements ConfigurationFile {
  /** Set once the node runs; a reload needs it. */
  executive: Executive | undefined;

  /**
   * @param inForce what the node was started with, or read last
   * @param read the file as it is now
   */
  constructor(
    private inForce: Configuration,
    private readonly read: () => Configuration,
  ) {}

  check(): Promise<ReloadReport> {
    const { reload, report } = this.plan();
    const faults = (reload && this.executive?.validate(reload.configuration)) ?? [];
    return Promise.resolve({ ...report, errors: [...report.errors, ...faults.map(formatProblem)] });
  }

  reload(): Promise<ReloadReport> {
    return Promise.resolve(this.apply());
  }

  reopenLogs(): void {}

  /** Reads it and puts it into force, unless it has an error. */
  apply(next?: Configuration): ReloadReport {
    const { reload, report } = this.plan(next);
    if (reload !== undefined && report.errors.length === 0) {
      this.inForce = reload.configuration;
      this.executive?.reload(reload);
    }
    return report;
  }

  /** What reading it now would do. */
  plan(next = this.read()): { readonly reload: Reload | undefined; readonly report: ReloadReport } {
    const { executive } = this;
    const reload = executive && planReload(this.inForce, next, executive.database);
    const lines = (severity: string) =>
      (reload?.problems ?? []).filter((each) => each.severity === severity).map(formatProblem);
    const changed = [...new Set([...(reload?.deleted ?? []), ...(reload?.set.keys() ?? [])])];
    return { reload, report: { changed, warnings: lines('warning'), errors: lines('error') } };
  }
}
