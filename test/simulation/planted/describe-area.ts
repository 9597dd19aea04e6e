import assert from 'node:assert/strict';
import { describeWith, type Need } from '@coterie/test-support';
import type { Area } from './bug.js';
import play from './play.js';
import { withPlanted } from './with-planted.js';

const program = new URL('play.js', import.meta.url);

/** Each script must pass on the product, and report the expected violation with each of its bugs. */
export function describeArea({ title, schedules, bugs }: Area, needs: readonly Need[] = []): void {
  describeWith(needs, `The scripts for ${title}`, function () {
    this.timeout(600_000);

    for (const script of new Set(bugs.map((bug) => bug.script)))
      it(`pass without a bug: ${script}`, async () => assert.deepEqual(await play([schedules, script]), []));

    for (const { name, script, violation } of bugs)
      it(`find ${name}: ${script}`, async () => {
        const found = await withPlanted<string[]>(name, program, [schedules, script]);
        assert.ok(
          found.some((each) => violation.test(each)),
          `none of ${found.length} violations matches ${violation}\n${found.slice(0, 5).join('\n')}`,
        );
      });
  });
}
