import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { Rollout, type Options, type Rows } from './rollout.js';

type Row = Record<string, unknown>;

const User = z.object({ name: z.string() });
const [Credit, Credits] = ['credit', 'credits'].map((name) =>
  User.extend({ [name]: z.number().default(0) }),
) as [z.ZodObject, z.ZodObject];
const Wallet = z.object({ credit: z.number() });
const ADA = { name: 'Ada', credit: 250 };
const RENAMING = {
  up: ({ credit, ...row }: Row) => ({ ...row, credits: credit }),
  down: ({ credits, ...row }: Row) => ({ ...row, credit: credits }),
};
const UNRELATED = { up: (row: Row) => row, down: (row: Row) => row };
const UNFIT = /do not fit/;

function siteWith(first: Rows, rows: readonly Row[], nodes = 2): Rollout {
  const site = new Rollout(nodes, first);
  site.node(1).command((own) => rows.forEach((row, key) => own.set(key, structuredClone(row))));
  return site.settle();
}

describe('A rollout that removes a field and adds another', () => {
  const RENAMES: Readonly<Record<string, readonly [Rows, Rows, Row]>> = {
    'a default of Zod': [table(Credit), table(Credits), ADA],
    'an optional field of Valibot': [
      table(v.object({ isBlocked: v.optional(v.boolean()) })),
      table(v.object({ blocked: v.optional(v.boolean()) })),
      { isBlocked: true },
    ],
    'a default of ArkType': [
      table(type({ credit: 'number = 0' })),
      table(type({ credits: 'number = 0' })),
      { credit: 5 },
    ],
    'a JSON Schema': [
      table({ type: 'object', properties: { credit: { type: 'number' } } }),
      table({ type: 'object', properties: { credits: { type: 'number' } } }),
      { credit: 5 },
    ],
    'the items of an array': [
      table(z.object({ users: z.array(Credit) })),
      table(z.object({ users: z.array(Credits) })),
      { users: [ADA] },
    ],
    'a whole object': [
      table(z.object({ a: User.optional() })),
      table(z.object({ b: User.optional() })),
      { a: { name: 'Ada' } },
    ],
    'the values of a record': [
      table(z.record(z.string(), User.extend({ credit: z.number().optional() }))),
      table(z.record(z.string(), User.extend({ credits: z.number().optional() }))),
      { ada: ADA },
    ],
    'the values of a Map': [
      table(z.object({ users: z.map(z.string(), User.extend({ credit: z.number().optional() })) })),
      table(z.object({ users: z.map(z.string(), User.extend({ credits: z.number().optional() })) })),
      { users: new Map([['ada', ADA]]) },
    ],
    'a move into a new object': [table(Credit), table(User.extend({ wallet: Wallet.optional() })), ADA],
    'a move out of a removed object': [
      table(User.extend({ wallet: Wallet.optional() })),
      table(Credit),
      { name: 'Ada', wallet: { credit: 250 } },
    ],
    'an unrelated migration': [table(Credit), table(Credits, { migrations: [UNRELATED] }), ADA],
  };
  for (const [kind, [before, after, row]] of Object.entries(RENAMES))
    it(`stops, and does not read the row, with ${kind}`, () => {
      const node = siteWith(before, [row]).deploy(1, after);
      assert.match(node.reason!, UNFIT);
      assert.throws(() => node.read(0), /has been removed, and the row lacks the new field/);
    });

  const Optional = User.extend({ credit: z.union([z.number(), z.string()]).nullish() });
  const HARMLESS: Readonly<Record<string, readonly [Rows, Rows, readonly Row[]]>> = {
    'no row has a value': [table(Optional), table(Credits), [{ name: 'Ada' }, { name: 'Bo', credit: null }]],
    'the last of many values does not fit': [
      table(Optional),
      table(Credits),
      [...Array<Row>(250).fill(ADA), { name: 'Bo', credit: 'much' }],
    ],
    'no value obeys the rule of the new field': [
      table(Credit),
      table(User.extend({ stars: z.number().max(5).optional() })),
      [ADA],
    ],
    'a new object has no field of the removed name': [
      table(Credit),
      table(User.extend({ home: z.object({ floor: z.number() }).optional() })),
      [ADA],
    ],
    'the new field belongs to another object': [
      table(z.object({ a: Credit, b: User })),
      table(z.object({ a: User, b: Credits })),
      [{ a: ADA, b: { name: 'Bo' } }],
    ],
    'a migration moves the values': [table(Credit), table(Credits, { migrations: [RENAMING] }), [ADA]],
    'the old field stays': [table(Credit), table(Credit.extend(Credits.shape)), [ADA]],
  };
  for (const [reason, [before, after, rows]] of Object.entries(HARMLESS))
    it(`goes on if ${reason}`, () => {
      const node = siteWith(before, rows).deploy(1, after);
      assert.deepEqual([node.reason, node.scan!.hasUnfit], [undefined, undefined]);
      assert.ok(node.read(0));
    });

  it('stops although some rows have null, or fit only one of two new fields', () => {
    const rows = [{ name: 'Bo', credit: null }, ADA];
    const node = siteWith(table(Optional), rows).deploy(
      1,
      table(Credits.extend({ note: z.string().optional() })),
    );
    assert.throws(() => node.read(1), /lacks the new field credits, which/);
    assert.ok(node.read(0));
  });

  it('stops although the new field has a tighter rule, which some values of its type break', () => {
    for (const [credits, fitting, other] of [
      [z.int(), 250, 2.5],
      [z.enum(['some']), 'some', 'much'],
    ] as const) {
      const rows = [other, fitting, other].map((credit) => ({ name: 'Ada', credit }));
      const node = siteWith(table(Optional), rows).deploy(
        1,
        table(User.extend({ credits: credits.optional() })),
      );
      assert.match(node.reason!, UNFIT);
    }
  });

  it('refuses the row before its scan has reached it', () =>
    assert.throws(
      () => siteWith(table(Credit), [ADA]).install(1, table(Credits)).read(0),
      /has been removed/,
    ));

  it('stops the next node if old code stores the first value during the rollout', () => {
    const site = siteWith(table(Optional), [{ name: 'Bo' }], 3);
    assert.equal(site.deploy(1, table(Credits)).reason, undefined);
    site.node(3).fill(1, 2, ADA);
    assert.match(site.settle().deploy(2, table(Credits)).reason!, UNFIT);
  });

  it('stops for a field that only the nodes of an unfinished rollout have had', () => {
    const site = siteWith(table(User), [], 3);
    site.deploy(1, table(Credit));
    site.deploy(2, table(Credit)).fill(0, 1, ADA);
    assert.match(site.deploy(1, table(Credits)).reason!, UNFIT);
  });

  it('does not store an indexed default in place of the value', () => {
    const site = siteWith(table(Credit), [ADA]);
    const node = site.deploy(1, table(Credits).index('credits'));
    assert.deepEqual(site.stored(0), ADA);
    assert.throws(() => node.command((rows) => rows.by('credits').get(0)), /is incomplete/);
    assert.ok(node.accept());
    assert.deepEqual(
      node.command((rows) => rows.by('credits').get(0)),
      { ...ADA, credits: 0 },
    );
  });

  it('is not let through by the command that runs an unrelated migration', () => {
    const site = siteWith(table(Credit), [ADA], 1);
    const node = site.deploy(1, table(Credits, { migrations: [UNRELATED] }));
    assert.match(node.migrate(), /has been removed/);
    assert.match(node.reason!, UNFIT);
  });

  it('goes on, and reports no row, once the operator has accepted it', () => {
    const site = siteWith(table(Credit), [ADA]);
    const node = site.deploy(1, table(Credits));
    assert.ok(site.node(2).accept());
    assert.deepEqual(
      [node.reason, node.scan!.hasUnfit, node.read(0)],
      [undefined, undefined, { ...ADA, credits: 0 }],
    );
  });

  it('goes on if the field was removed in an earlier rollout, and in a rollback', () => {
    assert.equal(
      siteWith(table(Credit), [ADA]).deployAll(table(User)).deploy(1, table(Credits)).reason,
      undefined,
    );
    const site = siteWith(table(Credit), []).deployAll(table(Credits));
    site.node(1).fill(0, 1, { name: 'Ada', credits: 5 });
    assert.equal(site.deploy(1, table(Credit)).reason, undefined);
  });
});

describe('A rollout that removes a required field', () => {
  const Required = User.extend({ credit: z.number() });
  const STILL_REQUIRED = /still require/;

  it('stops, and writes no row without the field, even if the table is empty', () => {
    for (const rows of [[ADA], []]) {
      const node = siteWith(table(Required), rows).install(1, table(User));
      assert.match(node.reason!, STILL_REQUIRED);
      assert.throws(
        () => node.fill(1, 2, { name: 'Bo' }),
        /lacks \/credit, which nodes with the earlier code/,
      );
    }
  });

  it('still changes a row that has the field', () => {
    const site = siteWith(table(Required), [ADA]);
    site.deploy(1, table(User)).command((rows) => (rows.get(0)!['name'] = 'Eve'));
    assert.deepEqual(site.stored(0), { ...ADA, name: 'Eve' });
  });

  it('stops for a nested field, but not for the fields of an optional object that is removed', () => {
    const before = table(z.object({ id: z.number(), user: Required.optional() }));
    const reasonAfter = (fields: z.ZodRawShape) =>
      siteWith(before, []).deploy(1, table(z.object({ id: z.number(), ...fields }))).reason;
    assert.match(reasonAfter({ user: User.optional() })!, STILL_REQUIRED);
    assert.equal(reasonAfter({}), undefined);
  });

  it('goes on once no member requires the field, or the operator has accepted it', () => {
    for (const remedy of [
      (site: Rollout) => site.deploy(2, table(User)),
      (site: Rollout) => site.node(2).accept(),
    ]) {
      const site = siteWith(table(Required), [ADA]);
      const node = site.deploy(1, table(User));
      remedy(site);
      assert.equal(node.reason, undefined);
      node.fill(1, 2, { name: 'Bo' });
    }
  });

  it('goes on if the field had a default or was made optional first, and on a single node', () => {
    const sites = [
      siteWith(table(Credit), [ADA]),
      siteWith(table(Required), [ADA]).deployAll(table(Required.partial({ credit: true }))),
      siteWith(table(Required), [ADA], 1),
    ];
    for (const site of sites) assert.equal(site.deploy(1, table(User)).reason, undefined);
  });

  it('stops for a field of one branch, and with a migration still writes the rows of the other branches', () => {
    const Guest = z.object({ kind: z.literal('guest') });
    const unionWith = (user: z.ZodObject) => z.union([Guest, user.extend({ kind: z.literal('user') })]);
    const site = siteWith(table(unionWith(Required)), []);
    assert.match(site.deploy(1, table(unionWith(User))).reason!, STILL_REQUIRED);
    site.deploy(1, table(unionWith(User), { migrations: [UNRELATED] })).fill(0, 1, { kind: 'guest' });
    assert.deepEqual(site.stored(0), { kind: 'guest' });
  });

  it('goes on in a rollback', () =>
    assert.equal(
      siteWith(table(User), []).deployAll(table(Required)).deploy(1, table(User)).reason,
      undefined,
    ));

  it('goes on with a migration, but writes no row whose "down" has not restored the field', () => {
    const up = ({ credit: _, ...row }: Row): Row => row;
    const nodeWith = (down: (row: Row) => Row) =>
      siteWith(table(Required), [ADA]).deploy(1, table(User, { migrations: [{ up, down }] }));
    const [good, bad] = [nodeWith((row) => ({ ...row, credit: 0 })), nodeWith((row) => row)];
    assert.deepEqual([good.reason, bad.reason], [undefined, undefined]);
    good.fill(1, 2, { name: 'Bo' });
    assert.throws(() => bad.fill(1, 2, { name: 'Bo' }), /lacks \/credit/);
  });
});

describe('A rollout that removes a table and adds another', () => {
  const [users, people] = [table({ storedAs: 'users' }), table({ storedAs: 'people' })];
  const RENAMED = /the table users may have been renamed/;

  it('stops, does not use the new table, and leaves the jobs to the old code', () => {
    const site = siteWith(users, [ADA]);
    const node = site.deploy(1, people, { tables: { other: table() } });
    assert.match(node.reason!, RENAMED);
    assert.throws(() => node.read(0), /may be the removed table users/);
    assert.ok(node.admission.leavesToOthers('job'));
  });

  it('stops on a single node, and again after a rollback', () => {
    const site = siteWith(users, [ADA], 1);
    assert.match(site.deploy(1, people).reason!, RENAMED);
    assert.deepEqual(site.deploy(1, users).read(0), ADA);
    assert.match(site.deploy(1, people).reason!, RENAMED);
  });

  it('goes on if the removed table is empty, or was removed in an earlier rollout', () => {
    assert.equal(siteWith(users, []).deploy(1, people).reason, undefined);
    const site = siteWith(users, [ADA]).deployAll(table(), { tables: { kept: users } });
    assert.equal(site.deployAll(table()).deploy(1, table(), { tables: { people } }).reason, undefined);
  });

  it('goes on when the operator accepts it under either name, but only for this rollout', () => {
    for (const name of ['users', 'people']) {
      const site = siteWith(users, [ADA]);
      assert.equal(site.node(2).accept('users'), false);
      const node = site.deploy(1, people);
      assert.ok(site.node(2).accept(name));
      assert.equal(node.reason, undefined);
      assert.equal(site.stop(1).deploy(1, people).reason, undefined);
      assert.match(site.deployAll(users).deploy(1, people).reason!, RENAMED);
    }
  });

  it('stops for a table that only some nodes have had, unless all have been without it since', () => {
    const siteWithUsers = (): Rollout => {
      const site = siteWith(table(), [], 3);
      site.deploy(1, table(), { tables: { users } }).command((rows) => rows.set(0, ADA), 'users');
      return site;
    };
    for (const id of [1, 2])
      assert.match(siteWithUsers().deploy(id, table(), { tables: { people } }).reason!, RENAMED);
    const site = siteWithUsers().deployAll(table());
    assert.equal(site.deploy(1, table(), { tables: { people } }).reason, undefined);
  });

  it('goes on if a second unfinished rollout only adds a further table', () => {
    const site = siteWith(table(), [], 3);
    site.deploy(1, table(), { tables: { people } });
    site.deploy(2, table(), { tables: { users, people } }).command((rows) => rows.set(0, ADA), 'users');
    assert.equal(site.deploy(1, table(), { tables: { people } }).reason, undefined);
  });

  it('goes on in a rollback', () => {
    const site = siteWith(people, []).deployAll(users);
    site.node(1).fill(0, 1, ADA);
    assert.equal(site.deploy(1, people).reason, undefined);
  });
});

describe('A rollout that changes one branch of a union', () => {
  const amount = z.number().optional();
  const unionOf = (...branches: z.ZodRawShape[]): Rows =>
    table(z.union(branches.map((shape, at) => z.object({ kind: z.literal(at), ...shape }))));
  const FIRST = { kind: 0, credit: 5 };
  const SECOND = { kind: 1, credit: 5 };

  it('stops at a rename although another branch has the old name, or the new one', () => {
    for (const other of [{ credit: amount }, { credits: amount }, { credit: amount, credits: amount }]) {
      const site = siteWith(unionOf({ credit: amount }, other), [FIRST, { kind: 1 }]);
      const node = site.deploy(1, unionOf({ credits: amount }, other));
      assert.match(node.reason!, UNFIT);
      assert.throws(() => node.read(0), /\/credit has been removed/);
    }
  });

  it('judges only the rows of that branch, whose rename no value of another branch refutes', () => {
    const other = { credit: z.unknown() };
    const rows = [FIRST, SECOND, { kind: 1, credit: 'much' }];
    const node = siteWith(unionOf({ credit: amount }, other), rows).deploy(
      1,
      unionOf({ credits: amount }, other),
    );
    assert.throws(() => node.read(0), /has been removed/);
    assert.deepEqual(node.read(1), SECOND);
  });

  it('goes on if the new field belongs to another branch than the removed one', () => {
    const site = siteWith(unionOf({ credit: amount }, { credit: amount }), [FIRST, SECOND]);
    const next = unionOf({}, { credit: amount, bonus: amount }, { debt: amount });
    assert.equal(site.deploy(1, next).reason, undefined);
  });

  it('stops if members require the removed field in that branch, although another branch keeps it', () => {
    const [required, optional] = [{ credit: z.number() }, { credit: amount }];
    const reasonAfter = (before: Rows, after: Rows) => siteWith(before, []).deploy(1, after).reason;
    assert.match(reasonAfter(unionOf(required, required), unionOf({}, required))!, /still require/);
    assert.equal(reasonAfter(unionOf(optional, required), unionOf({}, required)), undefined);
    assert.equal(reasonAfter(unionOf(required, required, required), unionOf(required, required)), undefined);
  });
});

describe('A rollout that edits a pending migration', () => {
  const migrated = (schema: z.ZodObject, ...migrations: (typeof UNRELATED)[]): Rows =>
    table(schema, { migrations });
  const Noted = Credits.extend({ note: z.string().optional() });

  it('stops if the migration no longer moves the values of a renamed field', () => {
    for (const schema of [Credits, User.extend({ balance: z.number().default(0) })]) {
      const site = siteWith(table(Credit), [ADA]).deployAll(migrated(Credits, RENAMING));
      const node = site.deployAll(migrated(Noted, RENAMING)).deploy(1, migrated(schema, UNRELATED));
      assert.match(node.reason!, UNFIT);
      assert.throws(() => node.read(0), /has been removed/);
    }
  });

  it('goes on if it still moves them, or if only the schema changes', () => {
    const reworded = { ...RENAMING, up: ({ credit: credits, ...row }: Row) => ({ ...row, credits }) };
    const site = siteWith(table(Credit), [ADA]).deployAll(migrated(Credits, RENAMING));
    assert.equal(site.deploy(1, migrated(Credits, reworded)).reason, undefined);
    const other = siteWith(table(Credit), [ADA]).deployAll(migrated(User, UNRELATED));
    assert.equal(other.deploy(1, migrated(Credits, UNRELATED)).reason, undefined);
  });
});

describe('A rollout during which the engine gets its first write', () => {
  /** Node 1 has the new code, and node 2 the old one. */
  function halfway(before: Rows, after: Rows, options?: Options): Rollout {
    const site = new Rollout(2, before, { isUnwritten: true });
    site.install(1, after, options);
    return site;
  }

  it('does not read a renamed field as its default, whichever node writes first', () => {
    for (const first of [1, 2]) {
      const site = halfway(table(Credit), table(Credits));
      site.node(first).step();
      site.node(2).fill(0, 1, ADA);
      assert.throws(() => site.node(1).read(0), /has been removed/);
      assert.match(site.settle().deploy(2, table(Credits)).reason!, UNFIT);
    }
  });

  it('gives old code no row without a field that it requires', () => {
    const site = halfway(table(User.extend({ credit: z.number() })), table(User));
    site.node(1).fill(0, 1, { name: 'Bo' });
    assert.throws(() => site.node(2).read(0), /does not fit/);
    assert.throws(() => site.settle().node(1).fill(1, 2, { name: 'Bo' }), /still require/);
  });

  it('does not read a renamed table as empty', () => {
    const site = halfway(table({ storedAs: 'users' }), table({ storedAs: 'people' }));
    site.node(2).fill(0, 1, ADA);
    assert.throws(() => site.node(1).read(0), /may be the removed table users/);
  });

  it('goes on, and can be rolled back, if its changes are safe', () => {
    const options = { tables: { notes: table() } };
    for (const [last, lastOptions] of [[table(Credit), options], [table(User)]] as const) {
      const site = halfway(table(User), table(Credit), options);
      site.node(1).fill(0, 1, ADA);
      site.node(1).command((notes) => notes.set(0, ADA), 'notes');
      site.node(2).fill(1, 2, { name: 'Bo' });
      assert.deepEqual([site.node(2).read(0), site.node(1).read(1)], [ADA, { name: 'Bo', credit: 0 }]);
      for (const id of [2, 1]) assert.equal(site.deploy(id, last, lastOptions).reason, undefined);
      assert.equal(site.node(1).scan!.isUnproven, undefined);
    }
  });
});
