import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { temporaryFolder, until } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { Pacemaker, pacemakerFolders } from '@coterie/test-support/cluster/pacemaker';
import { median, print, printTable } from '../report.js';

const NODES = [1, 2, 3];
const PATIENCE = 120_000;
const SETTLING_MS = 1500;
const PRODUCTS = ['Pacemaker', 'sam'] as const;
const FIGURES = {
  gap: "orderly stop, from the program's end",
  stop: 'orderly stop, from the signal',
  kill: 'kill -9 of the daemon',
} as const;

type Product = (typeof PRODUCTS)[number];
type Outage = Record<keyof typeof FIGURES, number>;

/** Both products run this program, which records its start and its end. Each node has its own /run. */
const SERVICE = `read -r node </run/node
trap 'echo "end $node $EPOCHREALTIME" >>"$0.log"; kill $!; : >/run/service.pid; exit' TERM
echo "start $node $EPOCHREALTIME" >>"$0.log"
sleep infinity & wait`;

/** It does less than any stock agent, so that the time is Pacemaker's own. */
function agent(service: string): string {
  return `#!/bin/sh
case $1 in
  start) setsid bash ${service} </dev/null >/dev/null 2>&1 & echo $! >/run/service.pid ;;
  stop) read -r pid </run/service.pid && kill "$pid"; while [ -s /run/service.pid ]; do sleep 0.001; done ;;
  monitor) [ -s /run/service.pid ] || exit 7 ;;
  meta-data) echo '<resource-agent name="service"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
  *) exit 3 ;;
esac
`;
}

export async function measureOutages(rounds: number): Promise<void> {
  const outages: Record<Product, Outage[]> = { Pacemaker: [], sam: [] };
  for (let round = 0; round < rounds; round++) {
    for (const product of PRODUCTS) {
      const outage = await measure(product);
      print(
        `${product}: ${Object.entries(outage)
          .map(([name, ms]) => `${name} ${ms.toFixed(1)} ms`)
          .join(', ')}`,
      );
      outages[product].push(outage);
    }
  }
  const rows = Object.entries(FIGURES).map(
    ([key, title]) =>
      [
        title,
        (product: Product) => median(outages[product].map((each) => each[key as keyof Outage])),
      ] as const,
  );
  printTable('milliseconds until the program runs on another node', 'after', PRODUCTS, new Map(rows));
}

async function measure(product: Product): Promise<Outage> {
  const folder = temporaryFolder('coterie-outage-');
  const service = join(folder, 'service');
  writeFileSync(service, SERVICE);
  const records = (kind: string): { node: number; at: number }[] =>
    Array.from(
      readFileSync(`${service}.log`, { encoding: 'utf8', flag: 'a+' }).matchAll(
        new RegExp(`^${kind} (\\d) (\\d+).(\\d+)$`, 'gm'),
      ),
      ([, node, seconds, fraction]) => ({ node: Number(node), at: 1000 * Number(`${seconds}.${fraction}`) }),
    );
  const start = async (index: number): Promise<{ node: number; at: number }> => {
    await until(() => records('start').length > index, `a start under ${product}`, PATIENCE, 100);
    return records('start')[index]!;
  };

  const ours = product === 'sam';
  const cluster = Cluster.create(
    {
      transport: 'knet',
      nodes: NODES.map(() => (ours ? 'coteried' : 'corosync')),
      library: 'libcpg',
      own: { ...pacemakerFolders, agents: '/usr/lib/ocf/resource.d/pacemaker' },
      sections: ours
        ? `sam {\nprocess {\nname: service\ncommand: exec bash ${service}\nsingleton: yes\n}\n}`
        : '',
    },
    await Hosts.create(NODES),
  );
  for (const id of NODES) {
    writeFileSync(join(cluster.folder, `${id}/run/node`), `${id}\n`);
    writeFileSync(join(cluster.folder, `${id}/agents/service`), agent(service), { mode: 0o755 });
  }
  const pacemaker = ours ? undefined : new Pacemaker(cluster, { name: 'service', agent: 'service' });
  const boot = async (...ids: number[]): Promise<void> => {
    await cluster.start(...ids);
    await cluster.agree(NODES, PATIENCE);
    for (const id of ids) pacemaker?.start(id);
    await pacemaker?.settled(...NODES);
    await start(0);
    await delay(SETTLING_MS);
  };

  try {
    await boot(...NODES);
    const first = await start(0);
    const stoppedAt = Date.now();
    await pacemaker?.stop(first.node);
    await cluster.node(first.node).stop();
    const second = await start(1);
    await boot(first.node);
    if (records('start').length !== 2) throw new Error(`${product} has moved the program without a cause`);
    const killedAt = Date.now();
    await cluster.node(second.node).kill();
    const third = await start(2);
    return { gap: second.at - records('end')[0]!.at, stop: second.at - stoppedAt, kill: third.at - killedAt };
  } finally {
    await cluster.dispose(false);
    await pacemaker?.dispose();
    rmSync(folder, { recursive: true });
  }
}
