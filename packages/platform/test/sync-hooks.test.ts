import assert from 'node:assert/strict';
import Module from 'node:module';
import { pretending } from '@coterie/test-support/pretend';

describe("Node.js's synchronous module hooks", () => {
  const pretend = pretending();
  const original = Object.getOwnPropertyDescriptor(process.versions, 'node')!;
  let imports = 0;
  afterEach(() => Object.defineProperty(process.versions, 'node', original));

  async function areUsedIn(version: string): Promise<boolean> {
    Object.defineProperty(process.versions, 'node', { value: version });
    // The query makes Node.js evaluate the module again.
    const url = new URL(`../dist/modules/replay.js?${++imports}`, import.meta.url);
    return ((await import(url.href)) as { HAS_SYNC_HOOKS: boolean }).HAS_SYNC_HOOKS;
  }

  it('are used from the release of each line on in which they work', async () => {
    pretend(Module, { registerHooks: () => ({}) });
    for (const version of ['22.22.2', '22.3.30', '23.30.0', '24.11.9', '25.1.9'])
      assert.equal(await areUsedIn(version), false, version);
    for (const version of ['22.22.3', '22.23.0', '24.12.0', '25.2.0', '26.0.0'])
      assert.equal(await areUsedIn(version), true, version);
  });

  it('are not used where they are missing', async () => {
    pretend(Module, { registerHooks: undefined });
    assert.equal(await areUsedIn('27.0.0'), false);
  });
});
