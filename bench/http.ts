/*
 * The part `etcd`: calls over HTTP, beside etcd's HTTP gateway and other built checkouts, in turns on one machine. Its
 * loads are durable writes, linearizable reads, reads that rely on the lease, the writes of a lone caller, writes that
 * arrive at random times, and writes during live queries of other rows, each on a connection of its own. The part
 * `users`: one user's reads of a row, while another sits at every limit of a node with 256 MiB. It needs root, for the
 * cgroup. The part `memory`: what a node holds for each stream. The part `readers`: the CPU time of a chat message that
 * many end users receive through a live query, compared with a bare Node.js server.
 *
 * usage: npm run bench -- http [--parts etcd,users,memory,readers --loads writes,reads,leased,lone,arrivals,watchers
 *   --before CHECKOUT... --seconds 3 --rounds 3 --warm-up 9 --writers 64 --rates 150,1000 --watchers 10000
 *   --readers 1000 --folder /var/tmp]
 */
import { parseArgs } from 'node:util';
import { HOSTS } from '@coterie/test-support/members/deployment';
import { besideGreedyUser } from '@coterie/test-support/members/greedy-user';
import { besideEtcd } from './http/beside-etcd.js';
import { memoryOfStreams } from './http/memory.js';
import { manyReaders } from './http/readers.js';

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: 'etcd,users,memory,readers' },
    loads: { type: 'string', default: 'writes,reads,leased,lone,arrivals,watchers' },
    before: { type: 'string', multiple: true, default: [] },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    'warm-up': { type: 'string', default: '9' },
    writers: { type: 'string', default: '64' },
    rates: { type: 'string', default: '150,1000' },
    watchers: { type: 'string', default: '10000' },
    readers: { type: 'string', default: '1000' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const parts = values.parts.split(',');

if (parts.includes('etcd')) await besideEtcd(values);
if (parts.includes('memory')) await memoryOfStreams();
if (parts.includes('readers')) await manyReaders(values);
if (parts.includes('users'))
  for (const host of HOSTS) {
    const { latencies, statuses, kills } = await besideGreedyUser(host, 20 * Number(values.seconds));
    const at = (share: number): string => latencies[Math.floor(share * latencies.length)]!.toFixed(0);
    console.log(
      `${host}, a second user beside a greedy one: ${latencies.length} reads, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, statuses ${statuses.modest.join(' ')}, ${kills} processes killed`,
    );
  }
