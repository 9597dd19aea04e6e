/** Runs the programs of a Kubernetes of one node, in new namespaces and in the current folder. It ends if one of them does. */
import { spawn, spawnSync } from 'node:child_process';
import { openSync } from 'node:fs';
import { until } from '@coterie/test-support';
import { isolate } from './isolation.js';
import { API_SERVER, NODE_ADDRESS, POD_NETWORK, SERVICE_NETWORK, writeSettings } from './settings.js';

function start(program: string, options: Readonly<Record<string, string | number | boolean>>): void {
  const log = openSync(`/var/log/${program}.log`, 'a');
  const args = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  // With the default of 100, Go's garbage collector runs four times as often.
  const env = { ...process.env, GOGC: '400' };
  spawn(program, args, { env, stdio: ['ignore', log, log] }).once('exit', (code) => {
    throw new Error(`${program} has ended with ${code}`);
  });
}

isolate(process.cwd());
writeSettings(process.cwd());
start('etcd', { 'data-dir': '/run/etcd' });
start('containerd', { config: 'containerd.toml' });
start('kube-apiserver', {
  'advertise-address': NODE_ADDRESS,
  'authorization-mode': 'RBAC',
  'etcd-servers': 'http://127.0.0.1:2379',
  'kubelet-preferred-address-types': 'InternalIP',
  'service-account-issuer': API_SERVER,
  'service-account-key-file': 'tls.key',
  'service-account-signing-key-file': 'tls.key',
  'service-cluster-ip-range': SERVICE_NETWORK,
  'tls-cert-file': 'tls.crt',
  'tls-private-key-file': 'tls.key',
  'token-auth-file': 'tokens.csv',
});
await until(
  () => spawnSync('kubectl', ['get', '--raw', '/readyz']).status === 0,
  'the API server',
  180_000,
  1000,
);

const client = { kubeconfig: 'kubeconfig' };
start('kube-controller-manager', {
  ...client,
  'flex-volume-plugin-dir': '/var/lib/volume-plugins',
  'leader-elect': false,
  'root-ca-file': 'tls.crt',
  'service-account-private-key-file': 'tls.key',
});
start('kube-scheduler', { ...client, 'leader-elect': false });
start('kubelet', { ...client, config: 'kubelet.json', 'node-ip': NODE_ADDRESS });
// Both numbers would change the whole machine.
start('kube-proxy', {
  ...client,
  'cluster-cidr': POD_NETWORK,
  'conntrack-max-per-core': 0,
  'oom-score-adj': 0,
});
start('coredns', { conf: 'Corefile' });
console.log('started');
