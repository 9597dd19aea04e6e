/** `leader.js NODE PORT...`: one of several members, which prints a line when it leads. */
import { LocksClient } from '@coterie/engine-locks/client';
import { join } from '@coterie/member';

const [node, ...ports] = process.argv.slice(2).map(Number);
const places = ports.map((port, i) => [i + 1, { ring0_addr: '127.0.0.1', ring0_port: port }] as const);
const member = await join({ cluster: 'bench', members: Object.fromEntries(places), node: node!, key: false });
const locks = await LocksClient.connect(member);
await locks.lead('all', async (signal) => {
  process.stdout.write('leads\n');
  await new Promise((resolve) => signal.addEventListener('abort', resolve));
});
