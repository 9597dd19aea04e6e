import { writeFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { join } from 'node:path';
import { use } from '@coterie/sdk/define';
import { leads } from '../etcd-cluster.js';
import { values } from '../http/values.js';
import { call } from '../locks/etcd.js';
import { bytesField } from '../locks/protobuf.js';
import type { DelayedNetwork } from './delayed-network.js';
import { writeProject } from './project.js';

const ROOT = join(import.meta.dirname, '../../..');

/** Over a Unix socket, so without the network's delay. */
export interface Connection {
  put(key: string, value: string): Promise<unknown>;
  /** True for etcd's leader and for the representative of a ring. */
  leads(): Promise<boolean>;
  close(): Promise<void>;
}

/** A product with default settings and durable writes. Its nodes run in `folder`. */
export interface Product {
  commands(network: DelayedNetwork, folder: string): string[][];
  connect(node: number, folder: string): Connection;
}

function connectToRing(node: number, folder: string): Connection {
  const client = use(values, { runDir: join(folder, `run${node}`) });
  return {
    put: (key, value) => client.put(key, value),
    leads: async () => node === 1,
    close: () => client.close(),
  };
}

const members: Product = {
  commands: (network, folder) =>
    network.nodes.map((node) => [
      process.execPath,
      join(import.meta.dirname, 'member.js'),
      JSON.stringify({
        cluster: 'bench',
        members: network.nodes.map((each) => network.address(each)),
        runDir: join(folder, `run${node}`),
        folder: join(folder, `${node}`),
      }),
    ]),
  connect: connectToRing,
};

export const daemonsOver = (transport: string): Product => ({
  commands(network, folder) {
    const file = join(folder, 'corosync.conf');
    const nodes = network.nodes.map(
      (node) => `node {\nnodeid: ${node}\nring0_addr: ${network.address(node)}\n}\n`,
    );
    writeFileSync(
      file,
      'totem {\nversion: 2\ncluster_name: bench\ncrypto_cipher: none\ncrypto_hash: none\n' +
        `transport: ${transport}\nfailure_timeout: 3000\nquarantine: yes\n}\n` +
        `nodelist {\n${nodes.join('')}}\nquorum {\nprovider: corosync_votequorum\n}\nlogging {\nto_syslog: no\n}\n`,
    );
    writeProject(folder, ROOT, [['../http/values.js', 'values', values.manifest]]);
    return network.nodes.map((node) => [
      ...[
        process.execPath,
        join(ROOT, 'packages/core/bin/coteried.js'),
        '-f',
        '-c',
        file,
        '--project',
        folder,
      ],
      ...['--run-dir', join(folder, `run${node}`), '--state-dir', join(folder, `${node}`)],
    ]);
  },
  connect: connectToRing,
});

const etcd: Product = {
  commands(network) {
    const peer = (node: number): string => `http://${network.address(node)}:2380`;
    return network.nodes.map((node) => [
      ...['etcd', '--name', `n${node}`, '--data-dir', `${node}`, '--log-level', 'error'],
      ...[
        '--listen-client-urls',
        `unix://localhost:${node}`,
        '--advertise-client-urls',
        `unix://localhost:${node}`,
      ],
      ...['--listen-peer-urls', peer(node), '--initial-advertise-peer-urls', peer(node)],
      ...['--initial-cluster', network.nodes.map((each) => `n${each}=${peer(each)}`).join()],
    ]);
  },
  connect(node, folder) {
    const createConnection = () => connect(join(folder, `localhost:${node}`));
    const session = connectHttp2('http://localhost', { createConnection }).on('error', () => undefined);
    return {
      put: (key, value) =>
        call(
          session,
          '/etcdserverpb.KV/Put',
          Buffer.concat([bytesField(1, Buffer.from(key)), bytesField(2, Buffer.from(value))]),
        ),
      leads: () => leads(session),
      close: async () => session.destroy(),
    };
  },
};

export const PRODUCTS: Readonly<Record<string, Product>> = { members, daemons: daemonsOver('knet'), etcd };
