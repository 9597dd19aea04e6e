import { writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { call, clientUrl, etcdArguments, freePorts } from '../locks/etcd.js';
import { bytesField } from '../locks/protobuf.js';
import { NODES } from '../locks/service.js';
import type { Product } from './cluster.js';

/** Daemons of a built checkout with default settings. They do not encrypt, because etcd does not either. */
export async function coterie(project: string, durable: boolean): Promise<Product> {
  const ports = await freePorts(NODES.length);
  const nodes = NODES.map(
    (node) => `node {\nnodeid: ${node}\nring0_addr: 127.0.0.1\nring0_port: ${ports[node - 1]}\n}\n`,
  );
  const configuration =
    `totem {\nversion: 2\ncluster_name: bench\ncrypto_cipher: none\ncrypto_hash: none\n}\nnodelist {\n${nodes.join('')}}\n` +
    'quorum {\nprovider: corosync_votequorum\n}\nlogging {\nto_syslog: no\n}\n' +
    // As root, a daemon would take a priority that etcd does not have.
    'system {\nsched_rr: no\npriority: 0\n}\n';
  return {
    command: (node, folder) => {
      const file = join(folder, `${node}.conf`);
      writeFileSync(file, configuration);
      const places = ['--run-dir', join(folder, `run${node}`), '--state-dir', join(folder, `${node}`)];
      const daemon = join(project, 'packages/core/bin/coteried.js');
      return [
        process.execPath,
        daemon,
        '-f',
        '-c',
        file,
        '--project',
        project,
        '--node',
        `${node}`,
        ...places,
      ];
    },
    connect: async (node, folder) => {
      const client = await CheckpointsClient.connect({ runDir: join(folder, `run${node}`) });
      const table = await client.open('bench', { durable }).catch(async (error: unknown) => {
        await client.close();
        throw error;
      });
      return { put: (key, value) => table.set(key, value), close: () => client.close() };
    },
  };
}

/** With default settings, over gRPC. */
export async function etcd(program: string): Promise<Product> {
  const ports = await freePorts(2 * NODES.length);
  return {
    command: (node, folder) => [program, ...etcdArguments(node, folder, ports)],
    connect: async (node) => {
      const session = connect(clientUrl(node, ports)).on('error', () => undefined);
      return {
        put: (key, value) =>
          call(
            session,
            '/etcdserverpb.KV/Put',
            Buffer.concat([bytesField(1, Buffer.from(key)), bytesField(2, value)]),
          ),
        close: async () => session.destroy(),
      };
    },
  };
}
