import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { Walkthrough } from '@coterie/test-support/manual/walkthrough';

/** test/faults/readme.test.ts runs the commands of the section after these. */
describe('The README', function () {
  this.timeout(900_000);

  it('leads from a built clone to a daemon that runs a generated engine', async () => {
    const readme = readFileSync(join(ROOT, 'README.md'), 'utf8');
    const sections = readme.slice(
      readme.indexOf('## Scaffold an engine'),
      readme.indexOf("## Take corosync's"),
    );
    const folder = temporaryFolder('coterie-readme-');
    // The projects are written next to the clone, so this stands in for it.
    const [clone, page] = [join(folder, 'clone'), join(folder, 'page.md')];
    mkdirSync(clone);
    symlinkSync(join(ROOT, 'node_modules'), join(clone, 'node_modules'));
    // test/repository/listings.test.ts compiles the listings.
    writeFileSync(page, sections.replace(/```ts\n[^]*?```/g, ''));
    const own = Object.entries(process.env).filter(
      ([name]) => !/^(npm_(package|lifecycle|config_local_prefix)|COTERIE_RUN_DIR)/.test(name),
    );
    const walkthrough = new Walkthrough(page, clone, Object.fromEntries(own));
    try {
      const [engine, daemon, , call] = (await walkthrough.walk()).map(({ output }) => output);
      assert.match(engine!, / passing \(/);
      for (const plugin of ['limiter', 'cpg', 'quorum', 'confdb', 'sam', 'knet', 'udp'])
        assert.match(daemon!, new RegExp(`^\\S*${plugin} +(engine|transport) `, 'm'));
      assert.equal(call, 'true\n');
    } finally {
      await walkthrough.end();
    }
  });
});
