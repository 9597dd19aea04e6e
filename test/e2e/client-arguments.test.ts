import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect, promisify } from 'node:util';
import { AdminClient } from '@coterie/engine-admin/client';
import { CfgClient } from '@coterie/engine-cfg/client';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient, readKeys } from '@coterie/engine-confdb/client';
import { ObjectClient } from '@coterie/engine-confdb/objects';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { SamClient, supervise } from '@coterie/engine-sam/client';
import { remote } from '@coterie/http/client';
import { CsError } from '@coterie/sdk';
import { describeEngine, EngineAdmin, EngineInspector, use } from '@coterie/sdk/define';
import { backup } from '@coterie/store-leveldb/client';
import { ROOT } from '@coterie/test-support';
import { allClients, BYTE, type Call, engine, nothing, ONE, TOKEN } from './all-clients.js';

const PROMISE = Promise.resolve('a missing await');
const NO_TEXT = [undefined, NaN, 42, { id: 42 }, PROMISE];
const NO_BYTES = [...NO_TEXT, [1, 256], { length: 2 }];
const NO_NUMBER = [NaN, 'many', { id: 42 }, PROMISE];
const NO_FLAG = ['false', PROMISE];
const NO_FUNCTION = ['work', NaN, { id: 42 }, PROMISE];
const NO_OPTIONS = ['text', NaN, PROMISE];
const NO_VALUE = ['on', 5, NaN, { id: 42 }, PROMISE];

/** The names in the table for the objects of each type in the API reference. */
const LABELS: Readonly<Record<string, readonly string[]>> = {
  AdminClient: ['admin'],
  CfgClient: ['cfg'],
  CheckpointsClient: ['checkpoints'],
  ClientBase: ['client', 'remote'],
  ConfdbClient: ['confdb'],
  ConfdbObject: ['object'],
  CpgClient: ['cpg'],
  EngineAdmin: ['data'],
  EngineInspector: ['inspector'],
  Group: ['group'],
  HistoryClient: ['history'],
  LockManager: ['manager'],
  LocksClient: ['locks'],
  Member: ['member'],
  QuorumClient: ['quorum'],
  SamClient: ['sam'],
  ShutdownQuestion: ['question'],
  Supervised: ['supervised'],
  Table: ['table'],
};

/** Reads the API reference, and returns the names that the table has to use for all methods that have parameters. */
function methodsWithParameters(): string[] {
  const folder = join(ROOT, 'docs/api');
  const pages = readdirSync(folder).filter((name) => /^(engine-|member|sdk-define)/.test(name));
  const text = pages.map((name) => readFileSync(join(folder, name), 'utf8')).join('');
  const types = text.matchAll(/^(?:export )?(?:declare )?(class|interface) (\w+).*?\{\n(.*?)^\}/gms);
  return [...types].flatMap(([, kind, type = '', body = '']) => {
    // Most interfaces describe options, or callbacks that a program implements.
    if (kind === 'interface' && !(type in LABELS)) return [];
    const methods = body.matchAll(/^ {4}(static )?(?!constructor)(\w+)(?:<.*>)?\((?!\))/gm);
    return [...methods].flatMap(([, isStatic, name]) =>
      ((isStatic ? undefined : LABELS[type]) ?? [type]).map((label) => `${label}.${name}`),
    );
  });
}

/** Runs a statement in a program that has `register` and the argument `x`, and throws the statement's error. */
async function inProgram(statement: string, argument: unknown): Promise<void> {
  const source = `import { register } from '@coterie/engine-sam/client';
    const x = ${argument === PROMISE ? 'Promise.resolve()' : inspect(argument)};
    try { ${statement}; } catch (error) { console.log(error.message); }
    process.exit(0);`;
  const args = ['--input-type=module', '--eval', source];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT });
  if (stdout !== '') throw new Error(stdout);
}

describe('The clients, called from JavaScript', function () {
  this.timeout(120_000);
  const c = allClients();

  const long = 'x'.repeat(2000);
  const limits: [method: string, call: () => Promise<unknown>, limit: RegExp][] = [
    ['cpg.join', () => c.cpg.join(long), /at most 128/],
    ['confdb.set', () => c.confdb.set('no', ONE), /3 to 255 characters/],
    ['confdb.compareAndSet', () => c.confdb.compareAndSet('no', undefined, ONE), /3 to 255 characters/],
    ['locks.acquire', () => c.locks.acquire(long), /at most \d+/],
    ['checkpoints.open', () => c.checkpoints.open(long), /at most 256/],
    ['table.set', () => c.table.set(long, BYTE), /at most \d+/],
  ];
  for (const [method, call, message] of limits)
    it(`${method} names the limit of a name`, () =>
      assert.rejects(call, { csError: CsError.NAME_TOO_LONG, message }));

  const connecting = [
    AdminClient,
    CfgClient,
    CheckpointsClient,
    ConfdbClient,
    CpgClient,
    HistoryClient,
    LocksClient,
    ObjectClient,
    QuorumClient,
    SamClient,
  ];
  const terms = { command: ['true'], policy: 'quit' } as const;
  const inSupervised = (call: string) => (x: unknown) =>
    inProgram(`await (await register({ interval: 60_000 })).${call}`, x);
  const tokens = { full: TOKEN };
  const NO_ENGINE = [...NO_TEXT, 'notes'];
  const row = { text: 'a note' };
  /** A regular expression stands for a message that does not have the usual form, `ARGUMENT: expected …`. */
  const refused: (readonly [
    method: string,
    argument: string | RegExp,
    wrong: readonly unknown[],
    call: Call,
  ])[] = [
    ...connecting.flatMap((client) => [
      [`${client.name}.connect`, 'options', NO_OPTIONS, (x: never) => client.connect(x)] as const,
      [`${client.name}.connect`, 'wait', NO_NUMBER, (wait: never) => client.connect({ wait })] as const,
    ]),
    ['cpg.join', 'name', NO_BYTES, (x) => c.cpg.join(x)],
    ['cpg.join', 'options', [...NO_OPTIONS, nothing], (x) => c.cpg.join('other', x)],
    ['cpg.join', 'onDeliver', NO_FUNCTION, (onDeliver) => c.cpg.join('other', { onDeliver })],
    ['cpg.join', 'limit', NO_NUMBER, (limit) => c.cpg.join('other', { limit })],
    ['cpg.membership', 'name', NO_BYTES, (x) => c.cpg.membership(x)],
    ['group.send', 'data', NO_BYTES, (x) => c.group.send(x)],
    ['group.send', 'safe', NO_FLAG, (safe) => c.group.send(BYTE, { safe })],
    ['ConfdbClient.connect', 'map', ['Cluster', NaN], (map) => ConfdbClient.connect({ map })],
    ['confdb.get', 'key', NO_TEXT, (x) => c.confdb.get(x)],
    ['confdb.set', 'key', NO_TEXT, (x) => c.confdb.set(x, ONE)],
    [
      'confdb.set',
      'value',
      [...NO_VALUE, undefined, { ...ONE, value: '123' }],
      (x) => c.confdb.set('app.key', x),
    ],
    ['confdb.delete', 'key', NO_TEXT, (x) => c.confdb.delete(x)],
    ['confdb.compareAndSet', 'expected value', NO_VALUE, (x) => c.confdb.compareAndSet('app.key', x, ONE)],
    ['confdb.compareAndSet', 'value', NO_VALUE, (x) => c.confdb.compareAndSet('app.key', undefined, x)],
    ['confdb.adjust', 'step', [...NO_NUMBER, '1', undefined], (x) => c.confdb.adjust('app.key', x)],
    ['confdb.iterate', 'key', NO_TEXT.slice(1), (x) => c.confdb.iterate(x).next()],
    ['confdb.track', 'key', NO_TEXT, (x) => c.confdb.track(x)],
    ['confdb.track', 'prefix', NO_FLAG, (prefix) => c.confdb.track('app.', { prefix })],
    ['readKeys', 'prefixes', [...NO_TEXT, 'app.'], (x) => readKeys(c.daemon.runDir, x)],
    ['object.create', 'name', NO_TEXT, (x) => c.object.create(x)],
    ['object.find', 'name', NO_TEXT.slice(1), (x) => c.object.find(x).next()],
    ['object.get', 'name', NO_TEXT, (x) => c.object.get(x)],
    ['object.set', 'value', NO_VALUE, (x) => c.object.set('key', x)],
    ['object.delete', 'name', NO_TEXT, (x) => c.object.delete(x)],
    ['object.increment', 'name', NO_TEXT, (x) => c.object.increment(x)],
    ['object.decrement', 'name', NO_TEXT, (x) => c.object.decrement(x)],
    ['object.track', 'recursive', NO_FLAG, (recursive) => c.object.track({ recursive })],
    ['checkpoints.open', 'name', NO_BYTES, (x) => c.checkpoints.open(x)],
    ['checkpoints.open', 'keepFor', NO_NUMBER, (keepFor) => c.checkpoints.open('other', { keepFor })],
    ['checkpoints.open', 'create', NO_FLAG, (create) => c.checkpoints.open('other', { create })],
    ['checkpoints.unlink', 'name', NO_BYTES, (x) => c.checkpoints.unlink(x)],
    ['table.get', 'key', NO_BYTES, (x) => c.table.get(x)],
    ['table.get', 'fresh', NO_FLAG, (fresh) => c.table.get('key', { fresh })],
    ['table.set', 'key', NO_BYTES, (x) => c.table.set(x, BYTE)],
    ['table.set', 'table', [...NO_BYTES, 'text'], (x) => c.table.set('key', x)],
    ['table.set', 'ifVersion', NO_NUMBER, (ifVersion) => c.table.set('key', BYTE, { ifVersion })],
    ['table.delete', 'key', NO_BYTES, (x) => c.table.delete(x)],
    ['table.watch', 'options', NO_OPTIONS, (x) => c.table.watch(x)],
    ['locks.acquire', 'name', NO_TEXT, (x) => c.locks.acquire(x)],
    ['locks.acquire', 'mode', ['read', NaN], (mode) => c.locks.acquire('a', { mode, ifAvailable: true })],
    ['locks.acquire', 'steal', NO_FLAG, (steal) => c.locks.acquire('b', { steal })],
    ['locks.request', 'callback', NO_FUNCTION, (x) => c.locks.request('c', x)],
    ['locks.query', 'name', NO_TEXT.slice(1), (x) => c.locks.query(x)],
    ['locks.purge', 'name', NO_TEXT, (x) => c.locks.purge(x)],
    ['locks.leader', 'name', NO_TEXT, (x) => c.locks.leader(x)],
    ['locks.lead', 'work', NO_FUNCTION, (x) => c.locks.lead('d', x)],
    ['quorum.watch', 'signal', [new AbortController(), PROMISE], (signal) => c.quorum.watch({ signal })],
    ['quorum.info', 'node', NO_NUMBER, (x) => c.quorum.info(x)],
    ['quorum.setExpected', 'votes', [...NO_NUMBER, '1', undefined], (x) => c.quorum.setExpected(x)],
    ['quorum.setVotes', 'votes', [...NO_NUMBER, '1', undefined], (x) => c.quorum.setVotes(1, x)],
    ['history.read', 'node', [...NO_NUMBER, '1', undefined], (x) => c.history.read(x, 'log')],
    ['history.read', 'kind', [...NO_TEXT, 'logs'], (x) => c.history.read(1, x)],
    ['history.plugins', 'node', NO_NUMBER, (x) => c.history.plugins(x)],
    ['history.pages', 'kind', NO_TEXT, (x) => c.history.pages(1, x).next()],
    ...(['stop', 'start', 'restart', 'isOutdated', 'move'] as const).map(
      (method) => [`sam.${method}`, 'id', NO_TEXT, (x: never) => c.sam[method](x)] as const,
    ),
    ['supervise', 'command', [...NO_TEXT, 'true'], (command) => supervise({ ...terms, command }, c.daemon)],
    ['supervise', 'interval', NO_NUMBER, (interval) => supervise({ ...terms, interval }, c.daemon)],
    ['backup', 'file', NO_TEXT, (x) => backup(x, c.daemon)],
    ['backup', 'options', NO_OPTIONS, (x) => backup(join(c.folder, 'backup'), x)],
    ['use', 'engine', NO_ENGINE, (x) => use(x, c.daemon)],
    ['use', 'daemon', NO_OPTIONS, (x) => use(engine, x)],
    ['describeEngine', 'engine', NO_ENGINE, (x) => describeEngine(x, c.member)],
    ...(['client', 'remote'] as const).flatMap((kind): typeof refused => [
      [`${kind}.call`, /no such command|not plain data/, NO_TEXT, (x) => c[kind].call(x)],
      [
        `${kind}.call`,
        /echo: .*promise is not plain data: is an "await" missing/,
        [PROMISE],
        (x) => c[kind].call('echo', x),
      ],
      [`${kind}.withOptions`, 'options', NO_OPTIONS, (x) => c[kind].withOptions(x)],
      [
        `${kind}.withOptions`,
        /timeout: expected|a timeout of/,
        NO_NUMBER,
        (timeout) => c[kind].withOptions({ timeout }),
      ],
      [
        `${kind}.withOptions`,
        'signal',
        [new AbortController(), PROMISE],
        (signal) => c[kind].withOptions({ signal }),
      ],
      [
        `${kind}.withOptions`,
        /idempotencyKey must be a string of 1 to 255 characters/,
        NO_TEXT.slice(1),
        (idempotencyKey) => c[kind].withOptions({ idempotencyKey }).echo(1),
      ],
      [
        `${kind}.withOptions`,
        /an identity is an object/,
        [...NO_TEXT, 'ada'],
        (auth) => c[kind].withOptions({ auth }),
      ],
      [`${kind}.on`, /has no event|event: expected/, NO_TEXT, (x) => c[kind].on(x, nothing)],
      [`${kind}.on`, 'listener', NO_FUNCTION, (x) => c[kind].on('said', x)],
      [`${kind}.on`, 'onError', ['work', { once: true }, PROMISE], (x) => c[kind].on('said', nothing, x)],
      [`${kind}.events`, /has no event|event: expected/, NO_TEXT, (x) => void c[kind].events(x)],
      [`${kind}.onResync`, 'listener', NO_FUNCTION, (x) => c[kind].onResync(x)],
    ]),
    ['client.withOptions', 'stale', NO_FLAG, (stale) => c.client.withOptions({ stale })],
    ['client.withOptions', 'independent', NO_FLAG, (independent) => c.client.withOptions({ independent })],
    ['remote', 'options', NO_OPTIONS, (x) => remote(x)],
    ['remote', 'engine', NO_TEXT, (x) => remote({ ...c.http, engine: x })],
    ['remote', /"urls" must list/, [...NO_TEXT, 'http://127.0.0.1'], (urls) => remote({ ...c.http, urls })],
    ['remote', /"token" is missing, or is not/, NO_TEXT, (token) => remote({ ...c.http, token })],
    ['remote', /a timeout of/, NO_NUMBER, (timeout) => remote({ ...c.http, timeout })],
    ['member.use', 'engine', NO_ENGINE, (x) => c.member.use(x)],
    ['member.http', 'options', [...NO_OPTIONS, undefined], (x) => c.member.http(x)],
    ['member.http', 'engines', [...NO_ENGINE, engine], (engines) => c.member.http({ engines, tokens })],
    ['member.http', 'engine', NO_ENGINE, (x) => c.member.http({ engines: [x], tokens })],
    ['member.onDiscarded', 'listener', [...NO_FUNCTION, undefined], (x) => c.member.onDiscarded(x)],
    ...[EngineAdmin, EngineInspector].flatMap((client): typeof refused => [
      [`${client.name}.connect`, 'engine', NO_ENGINE, (x) => client.connect(x, c.member)],
      [`${client.name}.connect`, 'options', NO_OPTIONS, (x) => client.connect(engine, x)],
    ]),
    ...(['get', 'delete', 'snapshot', 'drop', 'rowType', 'accept'] as const).map(
      (method) =>
        [
          `data.${method}`,
          /there is no table|in the field table/,
          NO_TEXT,
          (x: never) => c.data[method](x, 'key'),
        ] as const,
    ),
    [
      'data.get',
      /a key (is|cannot be)|in the field key/,
      [undefined, NaN, { id: 42 }, PROMISE],
      (x) => c.data.get('rows', x),
    ],
    ['data.find', 'where', [undefined, NaN, 'a note', PROMISE], (x) => c.data.find('rows', x)],
    [
      'data.find',
      /limit of a page is|in the field limit/,
      NO_NUMBER,
      (limit) => c.data.find('rows', row, { limit }),
    ],
    [
      'data.set',
      /a row cannot be|in the field row/,
      [undefined, PROMISE],
      (x) => c.data.set('rows', 'key', x, { create: true }),
    ],
    ['data.set', 'create', NO_FLAG, (create) => c.data.set('rows', 'key', row, { create })],
    ['data.unfit', /there is no table|in the field table/, NO_TEXT, (x) => c.data.unfit(x)],
    ...(['amend', 'tryAmend'] as const).flatMap((method): typeof refused => [
      [`data.${method}`, /are lists|in the field keys/, NO_TEXT, (x) => c.data[method]('rows', x, [], row)],
      [`data.${method}`, /are lists|in the field where/, NO_TEXT, (x) => c.data[method]('rows', [], x, row)],
      [
        `data.${method}`,
        /the fields to merge are an object|in the field change/,
        [undefined, NaN, 'remove', [row], PROMISE],
        (x) => c.data[method]('rows', ['key'], [], x),
      ],
    ]),
    ['data.planUndo', 'isChosen', NO_FUNCTION, (x) => c.data.planUndo([] as never, x)],
    ['data.undo', 'reversals', NO_TEXT, (x) => c.data.undo(x)],
    ['data.run', /no such internal command|in the field command/, NO_TEXT, (x) => c.data.run(x)],
    ...(['load', 'tryLoad'] as const).flatMap((method): typeof refused => [
      [`data.${method}`, 'rows', NO_TEXT, (x) => c.data[method]('rows', x)],
      [`data.${method}`, 'replace', NO_FLAG, (replace) => c.data[method]('rows', [], { replace })],
    ]),
    ['inspector.rows', 'table', NO_TEXT, (x) => c.inspector.rows(x)],
    ['inspector.indexes', 'table', NO_TEXT, (x) => c.inspector.indexes(x)],
    ['inspector.timers', 'limit', NO_NUMBER, (limit) => c.inspector.timers({ limit })],
    ['inspector.failingActions', 'options', NO_OPTIONS, (x) => c.inspector.failingActions(x)],
    [
      'inspector.retry',
      /number of a timer|not plain data/,
      [...NO_NUMBER, undefined],
      (x) => c.inspector.retry(x),
    ],
    [
      'inspector.drop',
      /number of a timer|not plain data/,
      [...NO_NUMBER, undefined],
      (x) => c.inspector.drop(x),
    ],
    ['inspector.retryAll', 'name', NO_TEXT.slice(1), (x) => c.inspector.retryAll(x)],
    ['inspector.dropAll', 'name', NO_TEXT.slice(1), (x) => c.inspector.dropAll(x)],
    ['inspector.dropAll', 'pending', NO_FLAG, (pending) => c.inspector.dropAll('tidy', { pending })],
    ['inspector.resetClock', 'byMs', [...NO_NUMBER, undefined], (x) => c.inspector.resetClock(x)],
    [
      'manager.request',
      /the callback must be a function/,
      NO_FUNCTION,
      (x) => c.locks.manager.request('e', x),
    ],
    ['register', 'terms', NO_OPTIONS, (x) => inProgram('await register(x)', x)],
    ['register', 'options', NO_OPTIONS, (x) => inProgram('await register({}, x)', x)],
    ['register', 'interval', NO_NUMBER, (x) => inProgram('await register({ interval: x })', x)],
    ['supervised.healthCheck', 'check', NO_FUNCTION, inSupervised('healthCheck(x)')],
    [
      'supervised.setWarnSignal',
      /signal: expected|no such signal/,
      [undefined, 15, 'TERM', PROMISE],
      inSupervised('setWarnSignal(x)'),
    ],
    ['supervised.store', 'data', [42, { id: 42 }, PROMISE], inSupervised('store(x)')],
    ['admin.apply', 'text', NO_TEXT, (x) => c.admin.apply(x, { dryRun: true })],
    ['admin.apply', 'options', NO_OPTIONS, (x) => c.admin.apply('', x)],
    [
      'admin.apply',
      /dryRun must be boolean|Promise .at "dryRun"/,
      NO_FLAG,
      (dryRun) => c.admin.apply('', { dryRun }),
    ],
    ['admin.stop', 'node', [...NO_NUMBER, '2', undefined], (x) => c.admin.stop(x)],
    ['question.answer', 'mind', NO_FLAG, (x) => c.question.answer(x)],
    ['cfg.nodeState', 'node', NO_NUMBER, (x) => c.cfg.nodeState(x)],
    ['cfg.kill', 'node', [...NO_NUMBER, '2', undefined], (x) => c.cfg.kill(x, 'a test')],
    ['cfg.shutdowns', 'options', NO_OPTIONS, (x) => c.cfg.shutdowns(x)],
    ['cfg.shutdown', 'how', ['now', NaN, PROMISE], (x) => c.cfg.shutdown(x)],
  ];
  for (const [method, argument, wrong, call] of refused)
    it(`${method} refuses a wrong argument with a message that has "${argument}"`, async () => {
      const message =
        typeof argument === 'string' ? new RegExp(`${argument}.*(expected|a timeout of|NaN ms)`) : argument;
      const unexplained: string[] = [];
      for (const each of wrong) {
        const outcome = await (async () => call(each as never))().then(
          () => 'it is accepted',
          (error: Error) => error.message,
        );
        if (!message.test(outcome))
          unexplained.push(`${each === PROMISE ? 'a promise' : inspect(each, { depth: 0 })}: ${outcome}`);
      }
      assert.ok(unexplained.length === 0, unexplained.join('\n'));
    });

  it('are in the table with each public method that has parameters', () => {
    const methods = methodsWithParameters();
    const tested = new Set(refused.map(([method]) => method));
    assert.deepEqual(
      methods.filter((method) => !tested.has(method)),
      [],
    );
    // This fails if the format of the reference changes, so that methods are no longer found.
    assert.deepEqual(
      [...tested].filter((method) => method.includes('.') && !methods.includes(method)),
      [],
    );
  });
});
