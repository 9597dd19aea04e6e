import { Args, DaemonCommand, paint, printable } from '@coterie/cli-kit';
import type { EngineInspector, PageRequest } from '@coterie/sdk/define';
import { Flags } from '@oclif/core';
import { WHERE_FLAG, wordConditions } from '../data/filters.js';
import { warning } from '../data/kind-check.js';
import { VALUES_HELP } from '../data/words.js';
import { administering, inspecting, usage } from '../engines/defined-engine.js';
import {
  listFailing,
  listFound,
  listHandlers,
  listRows,
  listTimers,
  listUnfit,
  type Listing,
  type Search,
} from '../engines/listings.js';

/** A longer cell does not widen its column. */
const MAX_PADDING = 50;

export default class Inspect extends DaemonCommand {
  static override summary =
    'Show the tables, rows, handlers, timers, backlog and failing actions of an engine';
  static override description = `Works with engines that use tables. The command shows one node's copy of the data, even if that node has no quorum. Without a table, it also shows the calls of each handler on that node. The time of a query is how long it has run, and that of a command includes its wait for the other nodes. If you list a whole table, the rows appear as they are stored. If you search with --key, --where or --unfit, the command first applies any pending migrations and defaults to the rows that it shows. ${VALUES_HELP} With --json, values are printed in the same way as by "coterie call".`;
  static override examples = [
    'shop',
    'shop orders --limit 10',
    'shop orders --key 17',
    `shop orders --where address.city=Oslo --where 'total>100'`,
    'shop orders --unfit',
    'shop --failing',
  ].map((words) => `<%= config.bin %> inspect ${words}`);
  static override enableJsonFlag = true;
  static override args = {
    engine: Args.string({ description: 'Name of the engine', required: true, ignoreStdin: true }),
    table: Args.string({ description: 'List the rows of this table', ignoreStdin: true }),
  };
  static override flags = {
    key: Flags.string({ summary: 'Find the row with this key', exclusive: ['where'] }),
    where: WHERE_FLAG,
    unfit: Flags.boolean({
      summary:
        "Check the rows against the table's schema in this node's code, and list those that do not fit",
      exclusive: ['key', 'where'],
    }),
    timers: Flags.boolean({ summary: 'List the scheduled commands and actions', exclusive: ['failing'] }),
    failing: Flags.boolean({ summary: 'List the actions whose last attempt has failed' }),
    limit: Flags.integer({ summary: 'Number of items per page', default: 50, min: 1, max: 1000 }),
    after: Flags.string({
      summary: 'Continue after the page that returned this cursor',
      helpValue: 'CURSOR',
    }),
  };
  protected override readOnly = true;

  async run(): Promise<unknown> {
    const { args, flags } = await this.parse(Inspect);
    const { engine, table } = args;
    if (table !== undefined && (flags.timers || flags.failing))
      throw usage('name a table, or --timers, or --failing');
    const page: PageRequest = { after: flags.after, limit: flags.limit };
    const search = searchOf(flags.key, flags.where);
    const isSearch = search !== undefined || flags.unfit;
    if (isSearch && table === undefined) throw usage('name the table to search');
    const runDir = this.exitIfHung(this.runDir(flags));
    const found = await (!isSearch
      ? inspecting(engine, runDir, async (inspector) => {
          if (table !== undefined) return this.list(await listRows(inspector, table, page));
          if (flags.timers) return this.list(await listTimers(inspector, page));
          return flags.failing
            ? this.list(await listFailing(inspector, page))
            : this.overview(engine, inspector, runDir);
        })
      : administering(
          engine,
          runDir,
          async (admin) =>
            this.list(
              await (search ? listFound(admin, table!, search, page) : listUnfit(admin, table!, page)),
            ),
          { stale: true },
        ));
    const { toPlainJson } = await import('@coterie/sdk/define');
    return JSON.parse(toPlainJson(found));
  }

  private async overview(engine: string, inspector: EngineInspector, runDir: string): Promise<object> {
    const overview = await inspector.overview();
    const { tables, bytes, limitBytes, bookkeeping, failingActions, backlog } = overview;
    this.list({
      items: tables,
      columns: ['Table', 'Rows'],
      cells: tables.map(({ name, rows }) => [name, `${rows}`]),
    });
    this.log(`\n${bytes} bytes in all, of at most ${limitBytes}.`);
    const { keys, keyLimit, failures, callers } = bookkeeping;
    this.log(
      `Bookkeeping in bytes: idempotency keys ${keys} of ${keyLimit}, failures ${failures}, callers ${callers}.`,
    );
    for (const { name, due, oldestMs } of backlog.filter((each) => each.due > 0))
      this.log(
        `Due jobs of ${printable(name)}: ${due}. The oldest has waited for ${Math.round(oldestMs / 1000)} s.`,
      );
    if (failingActions > 0)
      this.log(paint.bad(`Failing actions: ${failingActions}. See "coterie inspect ${engine} --failing".`));
    const handlers = await listHandlers(engine, runDir);
    if (handlers.items.length > 0) {
      this.log('');
      this.list(handlers);
    }
    return { ...overview, handlers: handlers.items };
  }

  private list({ columns, cells, items, next, doubt }: Listing): object {
    const widths = columns.map(({ length }, at) =>
      Math.max(length, ...cells.map((row) => Math.min(MAX_PADDING, row[at]!.length))),
    );
    const line = (row: readonly string[]): string =>
      row
        .map((cell, at) => cell.padEnd(widths[at]!))
        .join('  ')
        .trimEnd();
    if (doubt !== undefined) warning(doubt);
    else
      this.log(
        cells.length === 0 ? 'There are none.' : [paint.quiet(line(columns)), ...cells.map(line)].join('\n'),
      );
    if (next !== undefined) this.log(paint.quiet(`There are more: add --after ${next}`));
    return { items, next };
  }
}

function searchOf(key: string | undefined, conditions: readonly string[] | undefined): Search | undefined {
  if (conditions === undefined) return key === undefined ? undefined : { key };
  return { where: wordConditions(conditions) };
}
