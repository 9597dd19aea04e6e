import assert from 'node:assert/strict';
import { Logger } from '@coterie/sdk';
import { defineEngine, event, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';
import { database } from './one-table.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;

describe('An object that a command passes to "set"', () => {
  let run: ReturnType<typeof database<Any>>;
  const all = (): unknown => run((rows) => Object.fromEntries(rows));
  /** Returns how often the handler has run. */
  const runsOf = (work: (rows: Any) => unknown): number => {
    let runs = 0;
    run((rows) => (runs++, work(rows)));
    return runs;
  };
  beforeEach(() => (run = database<Any>(undefined, table())));

  const KINDS: Readonly<Record<string, readonly [make: () => Any, change: (value: Any) => unknown]>> = {
    'an object': [() => ({ a: 1, b: 2 }), (value) => (delete value.a, (value.c = 3), value.b++)],
    'an object without a prototype': [
      () => Object.assign(Object.create(null), { a: 1 }),
      (value) => value.a++,
    ],
    'an array': [() => [1, [2]], (value) => value.push(value.shift(), 3)],
    'a Map': [() => new Map([[1, [2]]]), (value) => value.set(3, 4).get(1).push(5)],
    'a Set': [() => new Set([1, 2]), (value) => value.add(3).delete(1)],
    'a Date': [() => new Date(1), (value) => value.setTime(value.getTime() + 1)],
    'a Buffer': [() => Buffer.from([200, 1]), (value) => value[0]++],
  };
  for (const [kind, [make, change]] of Object.entries(KINDS)) {
    const changed = (times = 1): unknown => {
      const value = make();
      while (times-- > 0) change(value);
      return value;
    };

    it(`is what "get" returns, and stays as it is as a template, if it is ${kind}`, () => {
      const template = make();
      const isSame = run((rows) => {
        const row = make();
        rows.set('a', row).get('a');
        change(row);
        return rows.get('a') === row;
      });
      run((rows) => change(rows.set('b', template).get('b')));
      assert.deepEqual([isSame, all(), template], [true, { a: changed(), b: changed() }, make()]);
      assert.equal(JSON.stringify(template), JSON.stringify(make()));
    });

    it(`is a template for each row of a loop, if it is ${kind}`, () => {
      const template = make();
      run((rows) => ['a', 'b', 'c'].forEach((key) => change(rows.set(key, template).get(key))));
      assert.deepEqual([all(), template], [{ a: changed(), b: changed(), c: changed() }, make()]);
    });

    it(`may contain ${kind} of a template, which a change through "get" never reaches`, () => {
      const runs = runsOf((rows) => {
        const template = { part: make() };
        for (const key of 'ab') change(rows.set(key, { ...template }).get(key).part);
        assert.deepEqual(template, { part: make() });
      });
      assert.deepEqual([all(), runs], [{ a: { part: changed() }, b: { part: changed() } }, 1]);
    });

    it(`may contain ${kind} that changes both directly and through "get"`, () => {
      run((rows) => {
        const part = make();
        change(rows.set('a', { part }).get('a').part);
        change(part);
      });
      assert.deepEqual(all(), { a: { part: changed(2) } });
    });
  }

  it('is a template for the rows of a loop that changes only some of them', () => {
    const template = { roles: [] };
    run((rows) => {
      for (const key of ['admin', 'guest']) {
        rows.set(key, template);
        if (key === 'admin') rows.get(key).roles.push('root');
      }
    });
    assert.deepEqual(
      [all(), template],
      [{ admin: { roles: ['root'] }, guest: { roles: [] } }, { roles: [] }],
    );
  });

  it('is a template for rows that are all set before the first is changed', () => {
    const runs = runsOf((rows) => {
      const template = { count: 0 };
      rows.set('a', template).set('b', template).set('c', template);
      rows.get('a').count = 1;
      rows.get('c').count = 3;
    });
    assert.deepEqual([all(), runs], [{ a: { count: 1 }, b: { count: 0 }, c: { count: 3 } }, 1]);
  });

  it('resets a row if it is a template, and keeps the change if the command has made it', () => {
    const template = { tags: [] };
    run((rows) => {
      for (const [key, source] of Object.entries({ reset: template, kept: { tags: [] } })) {
        rows
          .set(key, { ...source })
          .get(key)
          .tags.push('x');
        rows.set(key, { ...source });
      }
    });
    assert.deepEqual(all(), { kept: { tags: ['x'] }, reset: { tags: [] } });
  });

  it('is copied if it is frozen, so that the row can change', () => {
    run((rows) => {
      const row = rows.set('a', Object.freeze({ count: 0, tags: Object.freeze([]) })).get('a');
      row.count = row.tags.push('x');
    });
    assert.deepEqual(all(), { a: { count: 1, tags: ['x'] } });
  });

  it('gets its content back if the command fails', () => {
    const template = { count: 0, tags: [] };
    const { tags } = template;
    assert.throws(() => run((rows) => (rows.set('a', template).get('a').count++, assert.fail('no'))), /no/);
    assert.deepEqual(template, { count: 0, tags: [] });
    assert.equal(template.tags, tags);
  });

  it('may be changed through "get" and then stored under a second key', () => {
    run((rows) => {
      const row = rows.set('a', { count: 0 }).get('a');
      row.count++;
      rows.set('history', row);
    });
    assert.deepEqual(all(), { a: { count: 1 }, history: { count: 1 } });
  });

  it('may be part of another row, which a change through "get" does not reach', () => {
    run((rows) => rows.set('a', { list: [] }).set('b', { list: [1], owner: { name: 'Ada' } }));
    const runs = runsOf((rows) => {
      const [a, b] = [rows.get('a'), rows.get('b')];
      a.list = b.list;
      rows.set('a', a).get('a').list.push(2);
      rows.set('c', b.owner).get('c').name = 'Bo';
    });
    const b = { list: [1], owner: { name: 'Ada' } };
    assert.deepEqual([all(), runs], [{ a: { list: [1, 2] }, b, c: { name: 'Bo' } }, 1]);
  });

  it('may be another row, which is then replaced', () => {
    run((rows) => rows.set('a', { count: 0 }));
    run((rows) => {
      rows.set('clone', rows.get('a')).get('clone').count++;
      rows.set('a', { ...rows.get('a'), isCloned: true });
    });
    assert.deepEqual(all(), { a: { count: 0, isCloned: true }, clone: { count: 1 } });
  });

  it('is what "get" returns if the command has taken it out of another row', () => {
    run((rows) => rows.set('queue', [{ tries: 0 }]));
    const tries = run((rows) => {
      const job = rows.get('queue').shift();
      rows.set('running', job).get('running').tries++;
      return job.tries;
    });
    assert.deepEqual([all(), tries], [{ queue: [], running: { tries: 1 } }, 1]);
  });

  for (const getsFirst of [false, true])
    it(`may contain a list of a row that is replaced ${getsFirst ? 'after' : 'before'} "get"`, () => {
      run((rows) => rows.set('cart', { owner: 'Ada', lines: [{ count: 1 }] }));
      run((rows) => {
        const cart = rows.get('cart');
        rows.set('order', { lines: cart.lines });
        if (getsFirst) rows.get('order');
        rows.set('cart', { ...cart, lines: [] });
        rows.get('order').lines[0].price = 3;
      });
      const order = { lines: [{ count: 1, price: 3 }] };
      assert.deepEqual(all(), { cart: { owner: 'Ada', lines: [] }, order });
    });

  it('may be the row with which it changes places', () => {
    run((rows) => rows.set('a', { tags: ['a'] }).set('b', { tags: ['b'] }));
    run((rows) => {
      const [a, b] = [rows.get('a'), rows.get('b')];
      rows.set('a', b).set('b', a).get('a').tags.push('x');
    });
    assert.deepEqual(all(), { a: { tags: ['b', 'x'] }, b: { tags: ['a'] } });
  });

  it("may contain a list of the row's earlier version, which another row keeps unchanged", () => {
    run((rows) => rows.set('a', { version: 1, tags: [] }));
    run((rows) => {
      const old = rows.get('a');
      rows.set('history', old).set('a', { ...old, version: 2 });
      rows.get('a').tags.push('x');
    });
    assert.deepEqual(all(), { a: { version: 2, tags: ['x'] }, history: { version: 1, tags: [] } });
  });

  it("stays the row's one object if it is also stored under a second key, so that a change fails", () => {
    run((rows) => rows.set('a', { count: 0 }));
    const work = (rows: Any): void => {
      const row = rows.get('a');
      rows.set('history', row).set('a', row).get('a').count++;
    };
    assert.throws(() => run(work), /share an object .* pass a copy/);
  });

  it('fails the command if it is a row that changes before its second key is read', () => {
    run((rows) => rows.set('a', { count: 0 }));
    const work = (rows: Any): void => {
      rows.set('history', rows.get('a')).get('a').count++;
      rows.get('history');
    };
    assert.throws(() => run(work), /share an object .* pass a copy/);
  });

  it('may be a template without nested objects, which the command goes on to read', () => {
    const template = { credit: 10 };
    const used = run((rows) => {
      rows.set('a', template).get('a').credit -= 3;
      rows.set('b', { ...template });
      return template.credit - rows.get('a').credit;
    });
    assert.deepEqual([all(), used], [{ a: { credit: 7 }, b: { credit: 10 } }, 3]);
  });

  it('may contain new objects, whose variables show each change through "get"', () => {
    const seen = run((rows) => {
      const [tags, item] = [[] as string[], { count: 0 }];
      rows.set('a', { tags }).get('a').tags.push('x');
      rows.set('b', { count: tags.length, items: [item] });
      return rows.get('b').items.indexOf(item);
    });
    assert.deepEqual([all(), seen], [{ a: { tags: ['x'] }, b: { count: 1, items: [{ count: 0 }] } }, 0]);
  });

  it('may contain a part of a template that only this row uses, and which the command goes on to read', () => {
    const template = { tags: [] };
    run((rows) => {
      rows
        .set('a', { ...template })
        .get('a')
        .tags.push('x');
      rows.set('b', structuredClone(template));
    });
    assert.deepEqual([all(), template], [{ a: { tags: ['x'] }, b: { tags: [] } }, { tags: [] }]);
  });

  it('may contain both new objects and parts of a template that the command has made', () => {
    run((rows) => {
      const template = { tags: [] };
      for (const key of 'ab') {
        const notes: string[] = [];
        const row = rows.set(key, { ...template, notes }).get(key);
        row.tags.push(key);
        row.notes.push(key);
        row.count = notes.length;
      }
    });
    assert.deepEqual(all(), {
      a: { tags: ['a'], notes: ['a'], count: 1 },
      b: { tags: ['b'], notes: ['b'], count: 1 },
    });
  });

  it('does not make a command run twice unless "get" returns a new object that is nested or changes', () => {
    run((rows) => rows.set('a', { count: 0, tags: [] }).set('c', { count: 0, tags: [] }));
    const runs = runsOf((rows) => {
      rows.set('flat', { count: 1 }).get('flat');
      rows.set('unread', { tags: [] });
      rows
        .set('c', { ...rows.get('c'), count: 1 })
        .get('c')
        .tags.push('z');
      const row = rows.get('a');
      row.count++;
      rows.set('a', row).get('a').tags.push('x');
      const moved = rows.get('a');
      rows.set('b', moved).delete('a');
      rows.get('b').tags.push('y');
      moved.count++;
    });
    assert.deepEqual(
      [all(), runs],
      [
        {
          b: { count: 2, tags: ['x', 'y'] },
          c: { count: 1, tags: ['z'] },
          flat: { count: 1 },
          unread: { tags: [] },
        },
        1,
      ],
    );
  });

  it('may contain null, and the same part of a template twice, which stays one object in each row', () => {
    run((rows) => {
      const address = { city: 'Oslo' };
      for (const key of 'ab') {
        const row = rows.set(key, { billing: address, shipping: address, note: null }).get(key);
        row.billing.city = key;
      }
    });
    const rowOf = (city: string): object => ({ billing: { city }, shipping: { city }, note: null });
    assert.deepEqual(all(), { a: rowOf('a'), b: rowOf('b') });
  });

  it('may get a part of a template after "set", which a change through "get" does not reach', () => {
    const template = { tags: [] };
    run((rows) => {
      const row: Any = {};
      rows.set('a', row);
      row.tags = template.tags;
      rows.get('a').tags.push('x');
    });
    assert.deepEqual([all(), template], [{ a: { tags: ['x'] } }, { tags: [] }]);
  });

  it("keeps the row's own objects if it is frozen", () => {
    run((rows) => rows.set('a', { tags: [] }));
    run((rows) => {
      const { tags } = rows.get('a');
      rows.set('a', Object.freeze({ tags, count: 1 })).get('a');
      tags.push('x');
    });
    assert.deepEqual(all(), { a: { tags: ['x'], count: 1 } });
  });

  const ENDS: Readonly<Record<string, (rows: Any) => unknown>> = {
    replaced: (rows) => rows.set('old', {}),
    'read and deleted': (rows) => (rows.get('old'), rows.delete('old')),
  };
  for (const [how, end] of Object.entries(ENDS))
    it(`contains no template if the only other row with its list was ${how}`, () => {
      const length = run((rows) => {
        const list: string[] = [];
        end(rows.set('old', { list }));
        rows.set('a', { list }).get('a').list.push('x');
        return list.length;
      });
      assert.deepEqual([length, run((rows) => rows.get('a'))], [1, { list: ['x'] }]);
    });

  it('may change once only one of the two rows that it was given to still has it', () => {
    run((rows) => rows.set('from', { count: 0 }));
    run((rows) => {
      const [row, moved] = [{ count: 0 }, rows.get('from')];
      rows.set('a', row).set('b', row).set('a', { count: -1 });
      rows.set('to', moved).set('from', moved).delete('from');
      row.count++;
      moved.count++;
    });
    assert.deepEqual(all(), { a: { count: -1 }, b: { count: 1 }, to: { count: 1 } });
  });

  it('fails the command if it changes through one of two new rows, and the other is then replaced', () => {
    const work = (rows: Any): void => {
      const list: string[] = [];
      rows.set('a', { list }).set('b', { list }).get('b');
      list.push('x');
      rows.set('a', {});
    };
    assert.throws(() => run(work), /share an object .* pass a copy/);
  });

  it('is saved by a second run that takes another path, and never calls "get"', () => {
    let runs = 0;
    run((rows) => {
      rows.set('a', { runs: ++runs, list: [] });
      if (runs === 1) rows.get('a').list.push('x');
    });
    assert.deepEqual(all(), { a: { runs: 2, list: [] } });
  });

  for (const setsAgain of [false, true])
    it(`fails a loop that changes it under each key${setsAgain ? ' and sets it again' : ''}, if the command has made it`, () => {
      const work = (rows: Any): void => {
        const row = { list: [] };
        for (const key of 'ab') {
          rows.set(key, row).get(key).list.push(key);
          if (setsAgain) rows.set(key, rows.get(key));
        }
      };
      assert.throws(() => run(work), /share an object .* pass a copy/);
      assert.deepEqual(all(), {});
    });

  it('fails the command if it outlives the command and changes after "get" has copied it', () => {
    const list: number[] = [];
    assert.throws(
      () => run((rows) => (rows.set('a', { list }).get('a'), list.push(1))),
      /the row "a" of rows has a copy of an object from a template.* pass a copy/,
    );
  });
});

describe('A command of an engine that passes objects to "set"', () => {
  const TEMPLATE = { count: 0, list: [] as string[] };
  const lists = defineEngine({
    name: 'lists',
    tables: { lists: table<typeof TEMPLATE>(), history: table<typeof TEMPLATE>() },
    events: { made: event<string>() },
    inject: { log: Logger },
    internal: { count: ({ lists }, key: string) => void lists.get(key)!.count++ },
    commands: {
      make({ lists, emit, after }, keys: string[]) {
        for (const key of keys) lists.set(key, TEMPLATE).get(key)!.list.push(key);
        emit('made', keys.join(''));
        after(10, 'count', keys[0]!);
        return lists.get(keys[0]!);
      },
      create({ lists, log }) {
        const key = `${Math.random()}`;
        log.info(`creates ${key}`);
        lists.set(key, { count: 0, list: [] }).get(key)!.list.push('x');
        return key;
      },
      refuse({ lists }) {
        const row = lists.set('x', { ...TEMPLATE }).get('x')!;
        row.count = 7;
        throw Object.assign(new Error('refused'), { row });
      },
      archive({ lists, history }, key: string) {
        const row = lists.get(key)!;
        history.set(key, row);
        row.count++;
      },
    },
    queries: { all: ({ lists }) => Object.fromEntries(lists) },
  });

  it('has the events, timers and answer of one run, although it has run twice', async () => {
    const c = await started([lists], { nodes: 1 });
    const client = c.use(lists);
    const events: string[] = [];
    client.on('made', (keys) => void events.push(keys));
    assert.deepEqual(await client.make(['a', 'b']), { count: 0, list: ['a'] });
    await c.run(1000);
    assert.deepEqual(await client.all(), { a: { count: 1, list: ['a'] }, b: { count: 0, list: ['b'] } });
    assert.deepEqual([events, TEMPLATE], [['ab'], { count: 0, list: [] }]);
    await assert.rejects(client.archive('a'), /"a" of history and the row "a" of lists share/);
  });

  it('logs only the lines of the run that takes effect', async () => {
    const c = await started([lists], { nodes: 1 });
    const key = await c.use(lists).create();
    assert.deepEqual(
      c.node(1).log.flatMap((line) => /creates (\S+)/.exec(line)?.[1] ?? []),
      [key],
    );
  });

  it('reports a row in its error as the row was when it threw', async () => {
    const c = await started([lists], { nodes: 1 });
    await assert.rejects(c.use(lists).refuse(), (error: Any) => {
      assert.deepEqual(error.cause.row, { count: 7, list: [] });
      return true;
    });
  });
});
