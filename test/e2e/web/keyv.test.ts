import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';

const run = promisify(execFile);

const PRELUDE = `
import { after, afterEach, beforeEach, it } from 'node:test';
import { expect } from 'vitest';
import { web } from '${import.meta.resolve('@coterie/web')}';
import { KeyvStore } from '${import.meta.resolve('@coterie/web/keyv')}';
import { join } from '${import.meta.resolve('@coterie/member')}';
// The suite fakes the date in its thread.
const [member] = await join.local(1, { engines: [web], thread: 'worker' });
await member.ready;
after(() => member.close());
const runner = { afterEach, beforeEach, expect, it: (title, test) => it(title, () => test({ expect })) };
const store = () => new KeyvStore(member);`;

/** These versions pass a store's `setMany` values that are not serialised, or keys without their namespace. */
const FAULTY = ['5.3.0', '5.3.3', '5.3.4', '5.4.0', '5.5.2'];

describe('The adapter for keyv', function () {
  this.timeout(300_000);
  let folder: string;

  // The suite brings Vitest and SQLite, and keyv 6 does not support Node.js 20: so a clone does not install them.
  before(async () => {
    folder = temporaryFolder('coterie-keyv-');
    const packages = [
      '@keyv/test-suite@2.1.2',
      'keyv@5',
      'keyv6@npm:keyv@6',
      ...FAULTY.map((version) => `keyv-${version}@npm:keyv@${version}`),
    ];
    await run('npm', [
      'install',
      '--prefix',
      folder,
      '--no-audit',
      '--ignore-scripts',
      '--prefer-offline',
      ...packages,
    ]);
  });
  after(() => rmSync(folder, { recursive: true }));

  async function passes(code: string): Promise<number> {
    writeFileSync(join(folder, 'suite.mjs'), PRELUDE + code);
    const { stdout } = await run(process.execPath, ['--test-reporter=tap', 'suite.mjs'], {
      cwd: folder,
    }).catch((error: Error & { stdout: string }) =>
      assert.fail(error.message + (/^not ok[^]*?stack:/m.exec(error.stdout)?.[0] ?? '')),
    );
    return Number(/^# pass (\d+)$/m.exec(stdout)?.[1]);
  }

  it('passes the conformance suite with keyv 5', async () => {
    const code = `import Keyv from 'keyv'; import suite from '@keyv/test-suite'; suite(runner, Keyv, store);`;
    assert.equal(await passes(code), 38);
  });

  it('passes its namespaces and iterators with keyv 6, for which npm has no suite', async () => {
    const code = `import Keyv from 'keyv6'; import { keyvIteratorTests, keyvNamespaceTest } from '@keyv/test-suite';
      keyvNamespaceTest(runner, Keyv, store); keyvIteratorTests(runner, Keyv, store);`;
    assert.equal(await passes(code), 7);
  });

  it('replaces values with setMany in the versions of keyv 5 that misuse that method of a store', async () => {
    const code = `import assert from 'node:assert/strict';
      for (const version of ${JSON.stringify(FAULTY)})
        it(version, async () => {
          const { default: Keyv } = await import('keyv-' + version);
          const own = store();
          const cache = new Keyv({ store: own, namespace: version });
          await cache.set('a', 'old');
          assert.deepEqual(await cache.setMany([{ key: 'a', value: { n: 1 } }, { key: 'b', value: 'new' }]), [true, true]);
          assert.deepEqual([await cache.get('a'), await cache.get('b'), await own.get('a')], [{ n: 1 }, 'new', undefined]);
        });`;
    assert.equal(await passes(code), FAULTY.length);
  });

  for (const [name, deleted] of [
    ['keyv', 'false'],
    ['keyv6', '[true, false]'],
  ])
    it(`gives ${name} the results of its batch methods, for the same entries as single calls`, async () => {
      const code = `import assert from 'node:assert/strict'; import Keyv from '${name}';
        it('batches', async () => {
          const cache = new Keyv({ store: store(), namespace: 'pages' });
          const keys = Array.from({ length: 5000 }, (_, at) => 'key' + at);
          assert.deepEqual(await cache.setMany(keys.map((key) => ({ key, value: key }))), keys.map(() => true));
          assert.deepEqual([await cache.getMany(keys), await cache.get('key1')], [keys, 'key1']);
          assert.deepEqual(await cache.deleteMany(['key1', 'none']), ${deleted});
          assert.deepEqual(await cache.hasMany(['key1', 'key2']), [false, true]);
        });`;
      assert.equal(await passes(code), 1);
    });
});
