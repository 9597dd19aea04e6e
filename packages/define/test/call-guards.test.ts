import assert from 'node:assert/strict';
import { MAX_GIVE_UP_BYTES } from '../dist/definition/action.js';
import { argumentCheck, resultCheck } from '../dist/definition/schemas.js';
import { versionOf, type Version } from '../dist/definition/version.js';
import { explain } from '../dist/handlers/explain.js';
import { resolve, schedule } from '../dist/handlers/invocation.js';
import { actionId } from '../dist/storage/action-rows.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { WriteSet } from '../dist/storage/write-set.js';
import { withIdentity } from '../dist/wire/index.js';
import { writeValue } from '../dist/wire/values.js';
import { ActionContexts } from '../dist/workers/actions/context.js';
import { inheritedByProcess } from '../dist/workers/node-flags.js';

const none = (): undefined => undefined;
const standard = (parse: (value: never) => unknown): object => ({
  '~standard': { validate: (value: never) => ({ value: parse(value) }) },
});
const onlyName = (): object => standard(({ name }: { name: string }) => ({ name }));
const define = (more: object): Version =>
  versionOf({ name: 'app', tables: {}, commands: {}, ...more } as never, undefined);

describe('A call', () => {
  let version: Version;
  before(() => {
    version = define({
      commands: { bare: none, checked: none, hidden: none },
      queries: { read: none },
      internal: { expire: none },
      schemas: { checked: [onlyName()] },
      expose: { calls: ['bare', 'checked'] },
    });
  });

  /** Returns the arguments of the handler, or the failure. */
  function resolved(
    call: unknown,
    identity?: string,
    kind = 'command',
    validation = 'schema',
    parsed?: unknown,
  ): string {
    const result = resolve(
      withIdentity(identity, writeValue(call)),
      version,
      kind as never,
      validation as never,
      parsed,
    );
    return typeof result === 'string' ? result : JSON.stringify(result.args);
  }
  const ADA = 'j{"id":"ada"}';

  it('of an end user must be exposed, and has arguments only with a schema', () => {
    assert.deepEqual(
      [resolved(['bare'], ADA), resolved(['bare', 1]), resolved(['hidden'])],
      ['[]', '[1]', '[]'],
    );
    assert.equal(resolved(['checked', { name: 'a' }], ADA), '[{"name":"a"}]');
    assert.match(resolved(['bare', 1], ADA), /app.bare: end users cannot pass arguments/);
    assert.match(resolved(['hidden'], ADA), /app.hidden is not exposed/);
    assert.match(resolved(['bare'], 'j5'), /the identity cannot be read/);
    const closed = define({ commands: { bare: none } });
    assert.match(resolve(withIdentity(ADA, 'j["bare"]'), closed, 'command', 'none') as string, /not exposed/);
  });

  it('needs a handler of its kind, which is internal only for a timer', () => {
    assert.deepEqual(
      [resolved(['read'], undefined, 'query'), resolved(['expire'], undefined, 'timer')],
      ['[]', '[]'],
    );
    assert.match(resolved(['expire']), /the command is internal/);
    assert.match(resolved(['bare'], undefined, 'query'), /this node has no such query/);
    assert.match(resolved([5], undefined, 'timer'), /app.\?: the code of this node has no such command/);
    assert.match(resolved(5), /cannot be read/);
    assert.equal(resolved(5, undefined, 'command', 'schema', ['bare', 2]), '[2]');
  });

  it('is validated as strictly as its origin requires', () => {
    const call = ['checked', { name: 'a', age: 1 }];
    const [unchecked, stripped, refused] = ['none', 'schema', 'lossless'].map((each) =>
      resolved(call, undefined, 'command', each),
    );
    assert.deepEqual([unchecked, stripped], ['[{"name":"a","age":1}]', '[{"name":"a"}]']);
    assert.match(refused!, /argument 1: .*age is unknown to the schema/);
    assert.deepEqual(argumentCheck([onlyName()])([{ name: 'a' }], true), [{ name: 'a' }]);
    assert.throws(() => argumentCheck([true])([1, 2], false), /2 arguments, for 1 at most/);
    assert.deepEqual(argumentCheck(true)([1, 2], true), [1, 2]);
  });

  it('returns the output of its schema only to an end user', () => {
    const row = { name: 'a', age: 1 };
    for (const schema of [onlyName(), { type: 'object', properties: { name: {} } }]) {
      const { checkResult } = define({
        queries: { read: none },
        returns: { read: schema },
        expose: { calls: ['read'] },
      }).queries.get('read')!;
      assert.deepEqual([checkResult!(row, true), checkResult!(row, false)], [{ name: 'a' }, row]);
      assert.throws(
        () => checkResult!(null, false),
        (error: Error) => /does not fit/.test(error.message) && 'cause' in error,
      );
    }
    assert.equal(resultCheck(true, true)(row, true), row);
  });
});

describe('A handler', () => {
  it('needs a schema only if it is exposed and declares arguments', () => {
    const commands = { bare: (_: object) => 1, takes: (_: object, value: number) => value };
    define({ commands, expose: { calls: ['bare'] } });
    define({ commands, expose: { calls: ['takes'] }, schemas: { takes: true } });
    assert.throws(() => define({ commands, expose: { calls: ['takes'] } }), /takes is exposed to end users/);
    assert.throws(() => define({ commands: { close: none } }), /every client has a member "close"/);
  });
});

describe('A job', () => {
  it('has smaller arguments if they may have to be passed to onGiveUp', () => {
    const version = define({
      internal: { lost: none },
      actions: { hooked: none, plain: none },
      actionOptions: { hooked: { onGiveUp: 'lost' } },
    });
    const writes = new WriteSet(new PagedStore());
    const add = (name: string, bytes: number): unknown => {
      const argument = 'a'.repeat(bytes - writeValue([name, '']).length);
      return actionId(
        writes,
        schedule(version, { randomId: () => 'id' } as never, writes, 0, [name, argument]),
      );
    };
    const over = MAX_GIVE_UP_BYTES + 1;
    assert.deepEqual(
      [add('hooked', MAX_GIVE_UP_BYTES), add('plain', over), add('lost', over)],
      ['id', 'id', undefined],
    );
    assert.throws(() => add('hooked', over), /with "onGiveUp", the arguments of hooked/);
    assert.throws(() => add('other', 100), /there is no command or action other/);
  });

  it('cannot pass options to "use", which would ignore them, but may pass an index', () => {
    const engine = { name: 'app', service: 2000, commands: [], queries: [], events: [], arity: {} };
    const contexts = new ActionContexts(engine, {}, () => ({ id: () => 'a', timer: none }) as never);
    const use = (second: unknown): unknown =>
      contexts.run(
        (context) => Object(context).use(engine, second),
        { line: 'j["work"]' } as never,
        {} as never,
        none,
      );
    for (const second of [undefined, 0]) assert.ok('call' in Object(use(second)));
    assert.throws(() => use({ timeout: 1 }), /"use" of an action takes no options/);
  });

  it('runs with all harmless flags of its node, whereas a query gets only those that load code', () => {
    const { execArgv } = process;
    const loading = ['--conditions', 'own', '--enable_source_maps'];
    const others = ['--max-old-space-size=99', '--stack-size', '99'];
    process.execArgv = ['stray', '--title', 'node', ...loading, '--inspect=9', ...others, '-e', 'code'];
    try {
      assert.deepEqual(inheritedByProcess('actions').execArgv, [...loading, ...others]);
      assert.deepEqual(inheritedByProcess('queries').execArgv, loading);
    } finally {
      process.execArgv = execArgv;
    }
  });

  it('has an error of at most 500 characters, which ends with its cause', () => {
    const explained = (length: number): string => explain(new Error('a'.repeat(length - 3), { cause: 'b' }));
    assert.equal(explained(500), `${'a'.repeat(497)}: b`);
    assert.equal(explained(501), `${'a'.repeat(349)}…${'a'.repeat(147)}: b`);
  });
});
