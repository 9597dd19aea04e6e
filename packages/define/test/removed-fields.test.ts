import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { Rollout, type Rows } from './rollout.js';

type Row = Record<string, unknown>;

const User = z.object({ name: z.string() });
const [Credit, Credits] = ['credit', 'credits'].map((name) =>
  User.extend({ [name]: z.number().default(0) }),
) as [z.ZodObject, z.ZodObject];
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

  it('goes on in a rollback', () => {
    const site = siteWith(people, []).deployAll(users);
    site.node(1).fill(0, 1, ADA);
    assert.equal(site.deploy(1, people).reason, undefined);
  });
});
