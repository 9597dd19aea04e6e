import { describeWith, oneIn, program } from '@coterie/test-support';
import { HOSTS } from '@coterie/test-support/members/deployment';
import { TIMEOUT_MS, exercise } from './exercise.js';
import { MISTAKES } from './mistakes.js';

/** A trial gets the size of both generations as its heap, and filling it takes seconds. */
const SMALL_HEAP = ['--max-old-space-size=96', '--max-semi-space-size=8'];

describeWith([program('setpriv')], 'fatal mistakes in a command, query, timer or action', function () {
  this.timeout(TIMEOUT_MS);
  const names = Object.keys(MISTAKES).filter((name) => MISTAKES[name]!.costsNode);
  const cases = names.flatMap((name) => HOSTS.map((host) => ({ name, host })));

  for (const { name, host } of oneIn(4, cases))
    it(`cost at most one ${host} and no work: ${name}`, () => exercise(host, [name], SMALL_HEAP));
});
