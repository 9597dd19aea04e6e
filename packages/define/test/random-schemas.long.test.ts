import assert from 'node:assert/strict';
import { attempt } from '@coterie/contract';
import fc from 'fast-check';
import { addDefaults } from '../dist/definition/defaults.js';
import { rowCheck } from '../dist/definition/row-check.js';
import { fitOf } from '../dist/definition/row-fit.js';
import { KITS, VALUES, type Container, type Kit } from './schema-kits.js';

const RUNS = 40;

/** A schema: the number of a leaf, within these wrappers. The innermost comes first. */
interface Plan {
  readonly leaf: number;
  readonly wrappers: readonly (readonly [Container, number])[];
}

const CONTAIN: Record<Container, (value: unknown) => unknown> = {
  same: (value) => value,
  object: (a) => ({ a }),
  array: (item) => [item],
  set: (item) => new Set([item]),
  map: (item) => new Map([['key', item]]),
};

function build(kit: Kit, { leaf, wrappers }: Plan): object {
  const inner = wrappers.reduce((part, [kind, at]) => kit.wrappers[kind]![at]!(part), kit.leaves()[leaf]);
  return kit.wrappers.object![0]!(inner);
}

/** Draws a plan, and the same plan with one of its parts replaced. */
function changes(kit: Kit): fc.Arbitrary<readonly [Plan, Plan]> {
  const leaf = fc.nat(kit.leaves().length - 1);
  const wrapper = fc
    .constantFrom(...(Object.keys(kit.wrappers) as Container[]))
    .chain((kind) => fc.tuple(fc.constant(kind), fc.nat(kit.wrappers[kind]!.length - 1)));
  return fc.record({ leaf, wrappers: fc.array(wrapper, { maxLength: 3 }) }).chain((plan) => {
    const { wrappers } = plan;
    const place = fc.nat(wrappers.length);
    const changed = fc.oneof(
      { weight: 2, arbitrary: leaf.map((other) => ({ leaf: other, wrappers })) },
      ...wrappers.map(([kind], at) =>
        fc
          .nat(kit.wrappers[kind]!.length - 1)
          .map((other) => ({ ...plan, wrappers: wrappers.with(at, [kind, other]) })),
      ),
      fc
        .tuple(place, wrapper)
        .map(([at, added]) => ({ ...plan, wrappers: wrappers.toSpliced(at, 0, added) })),
      place.map((at) => ({ ...plan, wrappers: wrappers.toSpliced(at, 1) })),
    );
    return fc.tuple(fc.constant(plan), changed);
  });
}

/** Returns what a table with this schema says about stored rows. */
function tableWith(schema: object): { digest: string; fits(row: unknown): boolean } {
  const { digest, defaults, hidesRules } = fitOf(schema, undefined, [])!;
  assert.equal(hidesRules, false);
  const check = rowCheck(schema, []);
  const fits = (stored: unknown): boolean => {
    const row = structuredClone(stored);
    addDefaults(defaults, row);
    return attempt(() => (check(row, () => row), true)) === true;
  };
  return { digest, fits };
}

for (const [library, kit] of Object.entries(KITS))
  describe(`The digest of a schema of ${library}`, () => {
    const digestOf = (plan: Plan): string => fitOf(build(kit, plan), undefined, [])!.digest;

    it('differs after a random change whenever a row that fitted no longer fits', () => {
      let breaking = 0;
      fc.assert(
        fc.property(changes(kit), ([plan, changed]) => {
          const [before, after] = [tableWith(build(kit, plan)), tableWith(build(kit, changed))];
          const rows = VALUES.map((value) => ({
            a: plan.wrappers.reduce((part, [kind]) => CONTAIN[kind](part), value),
          }));
          if (rows.some((row) => before.fits(row) && !after.fits(row))) {
            breaking++;
            assert.notEqual(after.digest, before.digest);
          }
          assert.equal(digestOf(plan), before.digest);
        }),
        { numRuns: RUNS },
      );
      assert.ok(breaking > 0, 'no change has made a row unfit');
    });

    it('differs between any two leaves, and between any two wrappers', () => {
      const wrapped = Object.entries(kit.wrappers).flatMap(([kind, list]) =>
        list.map((_, at): Plan => ({ leaf: 0, wrappers: [[kind as Container, at]] })),
      );
      const seen = new Map<string, Plan>();
      for (const plan of [...kit.leaves().map((_, leaf) => ({ leaf, wrappers: [] })), ...wrapped]) {
        const digest = digestOf(plan);
        assert.deepEqual(seen.get(digest) ?? plan, plan);
        seen.set(digest, plan);
      }
    });
  });
