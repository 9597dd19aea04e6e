/*
 * The part `etcd`: durable writes and linearizable reads over HTTP, beside etcd's HTTP gateway, in turns on one
 * machine. Then the same writers with and without live queries of other rows, each on a connection of its own. The part
 * `users`: one user's reads of a row, while another sits at every limit of a node with 256 MiB. It needs root, for the
 * cgroup. The part `memory`: what a node holds for each stream.
 *
 * usage: npm run bench -- http [--parts etcd,users,memory --seconds 3 --rounds 3 --writers 64 --watchers 10000
 *   --folder /var/tmp]
 */
import { parseArgs } from 'node:util';
import { HOSTS } from '@coterie/test-support/members/deployment';
import { besideGreedyUser } from '@coterie/test-support/members/greedy-user';
import { besideEtcd } from './http/beside-etcd.js';
import { memoryOfStreams } from './http/memory.js';

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: 'etcd,users,memory' },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    writers: { type: 'string', default: '64' },
    watchers: { type: 'string', default: '10000' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const parts = values.parts.split(',');

if (parts.includes('etcd')) await besideEtcd(values);
if (parts.includes('memory')) await memoryOfStreams();
if (parts.includes('users'))
  for (const host of HOSTS) {
    const { latencies, statuses, kills } = await besideGreedyUser(host, 20 * Number(values.seconds));
    const at = (share: number): string => latencies[Math.floor(share * latencies.length)]!.toFixed(0);
    console.log(
      `${host}, a second user beside a greedy one: ${latencies.length} reads, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, statuses ${statuses.modest.join(' ')}, ${kills} processes killed`,
    );
  }
