import { describeWith, program, rotate } from '@coterie/test-support';
import { HOSTS } from '@coterie/test-support/members/deployment';
import { TIMEOUT_MS, exercise } from './exercise.js';
import { MISTAKES } from './mistakes.js';

describeWith([program('setpriv')], 'common mistakes in a command, query, timer or action', function () {
  this.timeout(TIMEOUT_MS);
  const names = Object.keys(MISTAKES).filter((name) => !MISTAKES[name]!.costsNode);

  for (const host of rotate(6, HOSTS))
    it(`cost no ${host} and no work: ${names.length} of them`, () =>
      exercise(host, names, ['--max-old-space-size=200']));
});
