import assert from 'node:assert/strict';
import { describeWith, type Need } from '@coterie/test-support';
import { builtFrom } from '../known-bugs/built.js';
import type { Area, Schedules } from './bug.js';
import { withPlanted } from './with-planted.js';

const program = new URL('play.js', import.meta.url);

/** Each script must pass on the product, and report the expected violation with each of its bugs. */
export function describeArea(area: Area, needs: readonly Need[] = []): void {
  describeWith(needs, `The scripts for ${area.title}`, function () {
    this.timeout(600_000);

    for (const script of new Set(area.bugs.map((bug) => bug.script)))
      it(`pass without a bug: ${script}`, async () => {
        const { scripts } = (await import(builtFrom(area.schedules).href)) as Schedules;
        assert.deepEqual(await scripts[script]!(), []);
      });

    let all: Promise<string[][]> | undefined;
    for (const [index, { name, script, violation }] of area.bugs.entries())
      it(`find ${name}: ${script}`, async () => {
        const found = (await (all ??= withPlanted<string[][]>(undefined, program, area)))[index]!;
        assert.ok(
          found.some((each) => violation.test(each)),
          `none of ${found.length} violations matches ${violation}\n${found.slice(0, 5).join('\n')}`,
        );
      });
  });
}
