import { describeWith, program, root, untilNone } from '@coterie/test-support';
import type { Hosts } from '@coterie/test-support/cluster/hosts';
import { known, SameTools } from '@coterie/test-support/cluster/same-tools';
import { Twins } from '@coterie/test-support/cluster/twins';

const PATIENCE = 20_000;
const tools = ['corosync-cfgtool', 'corosync-cmapctl'];
const needs = [root, ...['corosync', 'gcc', 'ip', 'iptables', 'nsenter', 'setpriv', ...tools].map(program)];

describeWith(needs, 'tools of corosync on clusters over knet', function () {
  this.timeout(120_000);
  let twins: Twins;
  let tool: SameTools;

  before(async () => {
    twins = await Twins.start({ transport: 'knet', encrypted: true, wiring: { links: 2 } });
    tool = new SameTools(twins);
  });

  after(() => twins.dispose());

  const links = ['-s', '-n', '-b', '-s -b', '-n -i 2', '-s -i 1'];
  for (const option of links) {
    it(`corosync-cfgtool ${option}`, () => tool.shows(`corosync-cfgtool ${option}`, { code: 0 }));
  }
  for (const option of ['', '-m stats', '-m stats stats.knet']) {
    it(`corosync-cmapctl ${option}`, () =>
      tool.shows(`corosync-cmapctl ${option}`.trim(), { see: known, code: 0 }));
  }

  it('corosync-cfgtool shows an interrupted link from both ends', async () => {
    await twins.each(async (cluster) => {
      await (cluster.hosts as Hosts).cable(3, 0).cut();
      for (const node of [1, 3]) {
        await untilNone(
          async () => {
            const { output } = await cluster.node(node).run('corosync-cfgtool', '-n');
            return /^ +LINK: 0 .* enabled mtu: \d+$/m.test(output) ? undefined : output;
          },
          `node ${node} to notice`,
          PATIENCE,
        );
      }
    });
    for (const node of [1, 3]) {
      for (const option of ['-n', '-s', '-b'])
        await tool.shows(`corosync-cfgtool ${option}`, { node, code: 0 });
    }
  });
});
