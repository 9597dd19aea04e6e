/**
 * `doomed.js OWN_PORT PEER_PORT` prepares two goodbyes for the peer, one after the other, and says `ready`. With `thread` as a third
 * argument a worker thread does so, and is terminated at SIGUSR2. With `cancel` the goodbye is cancelled until SIGUSR2.
 */
import { fileURLToPath } from 'node:url';
import { Worker, isMainThread } from 'node:worker_threads';
import { NativeSocket } from '../../dist/index.js';
import { loadAddon } from '../../dist/native-socket.js';
import { LOOPBACK, optionsAt } from './socket-options.js';

const [own, peer, mode] = process.argv.slice(2);
setInterval(() => undefined, 1000);
if (mode === 'thread' && isMainThread) {
  const worker = new Worker(fileURLToPath(import.meta.url), { argv: [own, peer] });
  process.on('SIGUSR2', () => void worker.terminate());
} else {
  const socket = await NativeSocket.opener(loadAddon())(optionsAt(Number(own)));
  const peers = [{ address: LOOPBACK, port: Number(peer) }];
  const prepare = (): void => {
    for (const texts of [['outdated'], ['good', 'bye']])
      socket.setGoodbye!({ datagrams: texts.map((text) => Buffer.from(text)), peers, delay: 0 });
  };
  prepare();
  if (mode === 'cancel') socket.setGoodbye!(undefined);
  process.on('SIGUSR2', () => {
    prepare();
    console.log('ready');
  });
  console.log('ready');
}
