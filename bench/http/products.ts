import { copyFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Product } from '../durable/cluster.js';
import { etcdArguments, freePorts } from '../locks/etcd.js';
import { NODES } from '../locks/service.js';
import { AUTHORIZATION, HttpWriter } from './connections.js';

/** Copies the members' programs to a folder in which they import the packages of another checkout. */
export function copyMember(folder: string, checkout: string): void {
  for (const file of ['member.js', 'values.js', 'chat-server.js', 'chat.js'])
    copyFileSync(join(import.meta.dirname, file), join(folder, file));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));
}

/** Three members that serve HTTP, and etcd with its gateway. */
export async function httpProducts(
  programs: string = import.meta.dirname,
): Promise<Readonly<Record<'Coterie' | 'etcd', Product>>> {
  const ports = await freePorts(4 * NODES.length);
  const [ring, web] = [ports.splice(0, NODES.length), ports.splice(0, NODES.length)];
  const members = Object.fromEntries(
    NODES.map((id) => [id, { ring0_addr: '127.0.0.1', ring0_port: ring[id - 1] }]),
  );
  return {
    Coterie: {
      command: (node, folder) => [
        process.execPath,
        join(programs, 'member.js'),
        JSON.stringify({ cluster: 'bench', node, members, runDir: false, folder: join(folder, `${node}`) }),
        `${web[node - 1]}`,
      ],
      connect: async (node) =>
        new HttpWriter(web[node - 1]!, {
          put: (key, value) => ['/values/put', [key, value.toString('hex').slice(0, value.length)]],
          get: (key) => ['/values/get', [key]],
          headers: [AUTHORIZATION],
        }),
    },
    etcd: {
      command: (node, folder) => ['etcd', ...etcdArguments(node, folder, ports)],
      connect: async (node) =>
        new HttpWriter(ports[node - 1]!, {
          put: (key, value) => ['/v3/kv/put', { key: btoa(key), value: value.toString('base64') }],
          get: (key) => ['/v3/kv/range', { key: btoa(key) }],
          headers: [],
        }),
    },
  };
}
