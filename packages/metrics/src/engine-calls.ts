import { counter, gauge, ofEachMatch, ofEachPlugin, type Buckets, type Give, type Metric } from './metric.js';
import type { Reading } from './reading.js';

/*
 * What the SDK counts for an engine with tables: `stats.ENGINE.call.NAME.*`, `query.NAME.*`, `table.NAME.rows`,
 * `backlog.NAME.*` and `data.*`. Both forms have `clock.*`.
 */

const CALL = /^call\.([\w-]+)\.(count|errors|microseconds|ms_\d+)$/;
const QUERY = /^query\.([\w-]+)\.(count|errors|microseconds|ms_\d+)$/;
const BOOKKEEPING = /^data\.(key|failure|caller)_bytes$/;
const ROWS = /^table\.(\w+)\.rows$/;
const DATA = /^data\.(\w*bytes|failing_actions)$/;
const DUE = /^backlog\.([\w-]+)\.due$/;
const OLDEST = /^backlog\.([\w-]+)\.oldest_ms$/;
const CLOCK = /^clock\.(?:node\.(\d+)|engine)\.(ahead|behind)_ms$/;
const LACKED = /^table\.\w+\.lacking_members$/;

export function isOfDefinedEngine(name: string): boolean {
  return [CALL, QUERY, ROWS, DATA, DUE, OLDEST, CLOCK, LACKED].some((pattern) => pattern.test(name));
}

/** The numbers of each handler whose keys match. */
function calls(
  { plugins }: Reading,
  keys: RegExp,
): { labels: [string, string]; numbers: Map<string, number> }[] {
  const found = new Map<string, ReturnType<typeof calls>[number]>();
  for (const { plugin, name, value } of plugins) {
    const [, command, what] = keys.exec(name) ?? [];
    if (command === undefined) continue;
    const key = `${plugin} ${command}`;
    if (!found.has(key)) found.set(key, { labels: [plugin, command], numbers: new Map() });
    found.get(key)!.numbers.set(what!, value);
  }
  return [...found.values()];
}

const ofEachCall = (keys: RegExp, what: string) => (node: Reading, give: Give) => {
  for (const { labels, numbers } of calls(node, keys)) give(numbers.get(what) ?? 0, ...labels);
};

function durationsOf(numbers: ReadonlyMap<string, number>): Buckets {
  const buckets = [...numbers]
    .filter(([what]) => what.startsWith('ms_'))
    .map(([what, count]) => [Number(what.slice(3)) / 1000, count] as const)
    .sort(([a], [b]) => a - b);
  const counts = buckets.map(([, count]) => count);
  const beyond = counts.reduce((left, count) => left - count, numbers.get('count') ?? 0);
  return {
    bounds: buckets.map(([bound]) => bound),
    counts: Float64Array.from([...counts, beyond]),
    sum: (numbers.get('microseconds') ?? 0) / 1e6,
  };
}

export const engineCalls: readonly Metric[] = [
  counter(
    'coterie_commands_total',
    ['engine', 'command'],
    "Calls that this node has run. A call is a client's command or one attempt of an action",
    ofEachCall(CALL, 'count'),
  ),
  counter(
    'coterie_command_errors_total',
    ['engine', 'command'],
    "Calls that have failed on this node. A call is a client's command or one attempt of an action",
    ofEachCall(CALL, 'errors'),
  ),
  {
    type: 'histogram',
    name: 'coterie_command_duration_seconds',
    labels: ['engine', 'command'],
    help: "Time from the arrival of a command until its answer, or the duration of an action's attempt",
    each: (node) => calls(node, CALL).map(({ labels, numbers }) => [labels, durationsOf(numbers)]),
  },
  counter(
    'coterie_queries_total',
    ['engine', 'query'],
    'Queries that this node has run, including each run of a live query',
    ofEachCall(QUERY, 'count'),
  ),
  counter(
    'coterie_query_errors_total',
    ['engine', 'query'],
    'Queries that have failed on this node',
    ofEachCall(QUERY, 'errors'),
  ),
  {
    type: 'histogram',
    name: 'coterie_query_duration_seconds',
    labels: ['engine', 'query'],
    help: 'Time for which a query has run, without the time that it has waited behind other queries',
    each: (node) => calls(node, QUERY).map(({ labels, numbers }) => [labels, durationsOf(numbers)]),
  },
  gauge('coterie_table_rows', ['engine', 'table'], 'Rows of an engine table', ofEachMatch(ROWS)),
  gauge(
    'coterie_engine_data_bytes',
    ['engine'],
    'Size of the data that counts towards the `maxBytes` limit of an engine with tables',
    ofEachPlugin('data.bytes'),
  ),
  gauge(
    'coterie_engine_data_limit_bytes',
    ['engine'],
    "Limit for the engine's data: `maxBytes`, or less if the smallest node does not have enough memory",
    ofEachPlugin('data.limit_bytes'),
  ),
  gauge(
    'coterie_engine_bookkeeping_bytes',
    ['engine', 'kind'],
    'Memory used for bookkeeping. `key`: results that are kept so that a repeated command runs only once; `failure`: errors of failed timers or jobs; `caller`: records of clients',
    ofEachMatch(BOOKKEEPING),
  ),
  gauge(
    'coterie_engine_key_limit_bytes',
    ['engine'],
    'Limit for the memory that idempotency keys may use',
    ofEachPlugin('data.key_limit_bytes'),
  ),
  gauge(
    'coterie_failing_actions',
    ['engine'],
    'Actions whose last attempt has failed',
    ofEachPlugin('data.failing_actions'),
  ),
  gauge(
    'coterie_due_jobs',
    ['engine', 'action'],
    'Jobs that are due and have not started, in the whole cluster',
    ofEachMatch(DUE),
  ),
  gauge(
    'coterie_oldest_due_job_seconds',
    ['engine', 'action'],
    'How long the oldest job that has not started has been due',
    ofEachMatch(OLDEST, 1000),
  ),
  gauge(
    'coterie_clock_error_seconds',
    ['engine', 'clock'],
    'How far a wrong clock is ahead of most clocks; negative if it is behind. The label `clock` is a node id, or `engine` for the time that the engine keeps. Absent for correct clocks',
    ({ plugins }, give) => {
      for (const { plugin, name, value } of plugins) {
        const [, node = 'engine', direction] = CLOCK.exec(name) ?? [];
        if (direction !== undefined && value > 0)
          give((direction === 'ahead' ? value : -value) / 1000, plugin, node);
      }
    },
  ),
];
