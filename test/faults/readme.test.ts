import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { describeScenarios } from './scenario.js';

describeScenarios('The README', [
  {
    title: "has commands that take corosync's place on one node",
    corosyncOn: [1, 2, 3],
    corosync: 'cannot',
    async run(site) {
      const readme = readFileSync(join(ROOT, 'README.md'), 'utf8');
      const [, block] = /## Take corosync's place[^]*?```sh\n([^]*?)```/.exec(readme)!;
      const commands = block!.trim().split('\n');
      const node = site.node(2);
      const type = (line: string): Promise<string> =>
        node.machine.must('bash', '-ec', `cd "$0"; ${line}`, ROOT);
      await site.boot();
      await node.stop();
      const ringSequence = async (): Promise<number> =>
        Number(await type('od -An -tu8 /var/lib/corosync/ringid_2'));
      const ofCorosync = await ringSequence();
      for (const line of commands.slice(0, -1)) await type(line);
      node.startClient();
      await site.formed();
      await site.delivers();
      assert.ok((await ringSequence()) > ofCorosync, "the daemon continues corosync's state");
      assert.match(await type(commands.at(-1)!), /node1[^]*node2 \(local\)[^]*node3/);
      assert.equal((await node.coterie('status')).code, 0);
    },
  },
]);
