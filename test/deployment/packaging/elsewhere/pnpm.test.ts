import assert from 'node:assert/strict';
import { User } from '../user.js';
import { cloneFor } from './clone.js';
import { assertDurable, assertFailover, importAll } from './programs.js';

describe('A user without privileges, with pnpm and without a registry that has the packages', function () {
  this.timeout(600_000);
  let user: User;
  let clone: string;

  before(async () => {
    user = new User();
    clone = await cloneFor(user);
  });
  after(() => user.remove());

  it('installs the git URL with pnpm, after adding the lines that it prints', async () => {
    const project = user.folder('from-git-with-pnpm');
    const add = `npx --yes pnpm@10 add git+file://${clone}`;
    await user.type(project, 'echo {} >package.json', `${add} | grep -A1 ^onlyBuilt >../lines`);
    await user.type(project, 'mv ../lines pnpm-workspace.yaml', add);
    assert.match(
      await user.type(project, 'node_modules/.bin/coterie plugins --installed'),
      /^locks +engine/m,
    );
    await assertDurable(project);
    await assertFailover(project);
    await importAll(user, project);
  });
});
