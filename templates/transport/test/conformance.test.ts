import { transportConformance } from '@coterie/testkit';
import { members } from './ports.js';

/** Every transport must pass these tests. */
describe('__name__ as a transport', function () {
  this.timeout(60_000);
  const folder = new URL('..', import.meta.url);
  const demands = transportConformance({ folder, name: '__name__', members, strict: true });
  for (const { title, run } of demands) it(title, run);
});
