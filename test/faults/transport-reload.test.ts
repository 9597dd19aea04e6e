import { CONF } from './node.js';
import { describeScenarios, type Scenario } from './scenario.js';

const UNLISTED = '10.98.0.99';

describeScenarios(
  'Reloads of the transport',
  (['udpu', 'udp'] as const).map((transport): Scenario => ({
    title: `block_unlisted_ips and downcheck change, ${transport}`,
    transport,
    nodes: 2,
    totem: ['block_unlisted_ips: no', 'downcheck: 1000'],
    async run(site) {
      await site.boot();
      const [{ machine }, other] = [site.node(1), site.node(2).machine];
      const reload = async (edit: (text: string) => string, expected: RegExp): Promise<void> => {
        for (const node of site.nodes) node.machine.edit(CONF, edit);
        await machine.must('corosync-cfgtool', '-R');
        await site.until('the new values', async () => {
          const keys = await machine.must('corosync-cmapctl', 'runtime.config.totem.');
          return expected.test(keys) ? undefined : keys;
        });
      };
      // Not from the start, because a node whose name resolves late opens its link at the next check.
      await reload((text) => text.replace('downcheck: 1000', 'downcheck: 600000'), /downcheck .* = 600000$/m);
      await reload(
        (text) => text.replace('ips: no', 'ips: yes').replace('600000', '200'),
        /block_unlisted_ips .* = 1$[^]*downcheck .* = 200$/m,
      );
      await site.delivers();
      if (site.kind === 'corosync') return;
      // The line needs both settings: the packet is dropped, and the next check reports it.
      await other.must('ip', 'addr', 'add', `${UNLISTED}/24`, 'dev', 'eth0');
      const send = `const s = dgram.createSocket('udp4');
        s.bind(0, '${UNLISTED}', () => s.send('hello', 5405, '${site.hosts.address(1)}', () => s.close()))`;
      await other.must(process.execPath, '-e', send);
      await site.logs(1, new RegExp(`not in the nodelist.*${UNLISTED}`));
    },
  })),
);
