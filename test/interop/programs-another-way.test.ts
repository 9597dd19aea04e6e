import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, file, program, root, untilNone } from '@coterie/test-support';
import { Background } from '@coterie/test-support/cluster/background';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { Pacemaker, pacemakerFolders } from '@coterie/test-support/cluster/pacemaker';

const PATIENCE = 60_000;
const QNETD = 5;
const all = [1, 2, 3, 4] as const;
const programs = ['pacemakerd', 'crm_mon', 'corosync-qdevice', 'corosync-qnetd', 'corosync-quorumtool'];
const needs = [
  root,
  ...['gcc', 'ip', 'iptables', 'nsenter', 'setpriv', ...programs].map(program),
  file('/usr/lib/ocf/resource.d/pacemaker/Dummy'),
];

/** Nodes 2 and 3 do not reach each other, so the members of the ring are not in ascending order. */
describeWith(needs, 'Pacemaker and corosync-qdevice, while the token goes another way', function () {
  this.timeout(3 * PATIENCE);
  let hosts: Hosts;
  let cluster: Cluster;
  let pacemaker: Pacemaker;
  const devices: Background[] = [];

  before(async () => {
    hosts = await Hosts.create([...all, QNETD]);
    const nodes = ['coteried', 'coteried', 'coteried', 'coteried'] as const;
    const qnetd = hosts.address(QNETD);
    const plan = { transport: 'udpu', token: 1000, nodes, library: 'libcpg', own: pacemakerFolders } as const;
    cluster = Cluster.create({ ...plan, qnetd }, hosts);
    pacemaker = new Pacemaker(cluster, { name: 'dummy', agent: 'Dummy' });
    const run = join(cluster.folder, 'qnetd');
    mkdirSync(join(run, 'corosync-qnetd'), { recursive: true });
    const mount = `mount --bind ${run} /run && exec corosync-qnetd -f -s off`;
    devices.push(new Background(hosts.on(QNETD, 'sh', '-c', mount)));
    await hosts.cut(2, 3);
    await cluster.start(...all);
    await cluster.agree(all, PATIENCE);
    for (const node of cluster.nodes) {
      mkdirSync(join(node.runDir, 'corosync-qdevice'));
      devices.push(new Background(node.beside('corosync-qdevice', '-f')));
      pacemaker.start(node.id);
    }
  });

  after(async () => {
    await cluster.dispose(false);
    await Promise.all([pacemaker.dispose(), ...devices.map((each) => each.end('SIGKILL'))]);
  });

  it('the device gives all nodes its vote', async () => {
    for (const id of all)
      await untilNone(
        async () => {
          const { output } = await cluster.node(id).run('corosync-quorumtool', '-s');
          const wanted = [/^Total votes: +5$/m, /^Flags: +Quorate Qdevice *$/m];
          const complaints = () => devices.map(({ tail }) => tail).join('\n');
          return wanted.every((line) => line.test(output)) ? undefined : `${output}\n${complaints()}`;
        },
        `the device on node ${id}`,
        PATIENCE,
      );
  });

  it('Pacemaker runs a resource on one node, and on another one when it stops there', async () => {
    const place = await pacemaker.settled(...all);
    await pacemaker.stop(place);
    await pacemaker.settled(...all.filter((id) => id !== place));
    await cluster.agree(all, PATIENCE);
  });
});
