import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, root } from '@coterie/test-support';
import { ArchivingNode, FakeRing, movableClocks } from '../archiving-node.js';
import { onSmallDisk, temporaryFolders } from '../folder.js';

describeWith([root], 'The archive on a small volume', () => {
  const newFolder = temporaryFolders();
  const advance = movableClocks();

  it('leaves a tenth of it to the store, gives up its files when the store grows, and recovers', () =>
    onSmallDisk(newFolder(), async (folder) => {
      const ring = new FakeRing();
      const node = new ArchivingNode(ring, 1, folder);
      const free = (): number => statfsSync(folder).bavail * statfsSync(folder).bsize;
      try {
        for (let count = 0; count < 40; count++) {
          ring.write(randomBytes(50_000).toString('base64'));
          await node.settle();
          assert.ok(free() > 90_000, `${free()} bytes are free`);
        }
        assert.equal(node.problem('lag'), undefined);
        const store = join(folder, 'data');
        writeFileSync(store, '');
        while (node.files.length > 0) {
          writeFileSync(store, Buffer.alloc(40_000), { flag: 'a' });
          await node.settle();
        }
        ring.write(`waits ${randomBytes(50_000).toString('base64')}`);
        advance(11_000);
        await node.settle();
        assert.match(node.problem('lag')!, /its volume is nearly full/);
        rmSync(store);
        await node.settle();
        assert.equal(node.problem('lag'), undefined);
        assert.ok((await node.texts()).some((text) => text.startsWith('waits')));
      } finally {
        await node.stop();
      }
    }));
});
