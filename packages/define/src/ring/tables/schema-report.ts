import { type Problem, reportProblem, type Timer } from '@coterie/contract';
import type { Ports } from '../ports.js';
import type { Replica } from '../replica.js';
import { tasksOf, titleOf } from './backfills.js';
import { named, rowCountOf } from '../../definition/catalog.js';
import type { TableSchema } from '../../definition/table-schema.js';

const REFRESH_MS = 500;
const KINDS = ['undeclared', 'stuck', 'partly_durable'] as const;

/** Reports to the operator where the data and the members' definitions do not match. */
export class SchemaReport {
  private readonly timer: Timer;

  constructor(
    private readonly engine: string,
    private readonly ports: Ports,
    private readonly replica: Replica,
    private readonly schemas: readonly TableSchema[],
  ) {
    this.timer = ports.Timers.timer(() => {
      // The members are announcing their code again.
      if (ports.Cluster.synchronising || !replica.complete) return this.changed();
      this.show({ undeclared: this.undeclared(), stuck: this.stuck(), partly_durable: this.partlyDurable() });
    });
  }

  changed(): void {
    if (!this.timer.running) this.timer.start(REFRESH_MS);
  }

  stop(): void {
    this.show({});
  }

  private show(problems: Partial<Record<(typeof KINDS)[number], Problem | undefined>>): void {
    for (const kind of KINDS) reportProblem(this.ports.Database, this.engine, kind, problems[kind]);
  }

  private undeclared(): Problem | undefined {
    const { engine } = this;
    const { peers, tables } = this.replica;
    const found = tables.catalog.tables
      .map(({ name }) => ({ name, rows: rowCountOf(tables.store, name) }))
      .filter(
        ({ name, rows }) => rows > 0 && peers.codes.every((code) => named(code.tables, name) === undefined),
      );
    if (found.length === 0) return undefined;
    const { name } = found[0]!;
    return {
      what: `The engine ${engine} has rows in tables that no member declares: ${found.map((each) => `${each.name} (${each.rows})`).join(', ')}.`,
      hint: `If the table was renamed, deploy it with storedAs: '${name}'. To delete its rows: coterie drop-table ${engine} ${name}`,
    };
  }

  private stuck(): Problem | undefined {
    const { engine } = this;
    const task = tasksOf(this.replica.tables.catalog, this.schemas).find(
      ({ backfill }) => backfill.error !== undefined,
    );
    if (task === undefined) return undefined;
    return {
      what: `In the engine ${engine}, ${titleOf(task)} is stuck: ${task.backfill.error}`,
      hint: 'The work continues after you correct the code or the row. To change a row, use "coterie set-row" or "coterie delete-row".',
    };
  }

  private partlyDurable(): Problem | undefined {
    const { codes } = this.replica.peers;
    if (![true, false].every((value) => codes.some(({ durable }) => durable === value))) return undefined;
    return {
      what: `Only some members run the engine ${this.engine} with "durable", so a stop of all nodes may lose its data.`,
      hint: 'Finish the rollout.',
    };
  }
}
