import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT, until } from '@coterie/test-support';
import { withRing } from '@coterie/test-support/cluster/with-ring';

const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
const SINGLETON = 'sam {\nprocess {\nname: web\ncommand: /bin/sleep 600\nsingleton: yes\n}\n}';

describe('coterie sam list', () => {
  it('names a singleton that is configured only on another node', () =>
    withRing({ nodes: 2, sections: (node) => (node === 2 ? SINGLETON : '') }, async (cluster) => {
      const list = async (node: number): Promise<string> => {
        const args = [CLI, 'sam', 'list', '--run-dir', cluster.node(node).runDir];
        return (await promisify(execFile)(process.execPath, args)).stdout;
      };
      await until(async () => /singleton web is on node 2/.test(await list(1)), 'the singleton', 60_000);
      assert.doesNotMatch(await list(2), /does not list it|no supervised programs/);
    })).timeout(120_000);
});
