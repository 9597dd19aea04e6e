/** The configuration files of the cluster's programs. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const BRIDGE = 'pods';
export const NODE_ADDRESS = '10.244.0.1';
export const POD_NETWORK = '10.244.0.0/16';
export const SERVICE_NETWORK = '10.96.0.0/16';
export const API_SERVER = `https://${NODE_ADDRESS}:6443`;
export const PAUSE_IMAGE = 'localhost/pause:1';
/** Where Debian has them. */
export const CNI_PLUGINS = '/usr/lib/cni';
/** For so long CoreDNS keeps an answer, as in a cluster from kubeadm. */
export const DNS_TTL_SECONDS = 30;

export function writeSettings(folder: string): void {
  const path = (name: string): string => join(folder, name);
  const write = (name: string, content: string | object): void =>
    writeFileSync(path(name), typeof content === 'string' ? content : JSON.stringify(content));
  const token = randomUUID();
  const subject = ['-subj', '/CN=node', '-addext', `subjectAltName=IP:${NODE_ADDRESS}`];
  const outputs = ['-keyout', path('tls.key'), '-out', path('tls.crt')];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa', '-nodes', ...subject, ...outputs], {
    stdio: 'pipe',
  });
  write('tokens.csv', `${token},test,test,system:masters\n`);
  write('kubeconfig', {
    ...{ apiVersion: 'v1', kind: 'Config', 'current-context': 'test' },
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    clusters: [{ name: 'test', cluster: { server: API_SERVER, 'certificate-authority': path('tls.crt') } }],
    users: [{ name: 'test', user: { token } }],
  });
  write('kubelet.json', {
    ...{ apiVersion: 'kubelet.config.k8s.io/v1beta1', kind: 'KubeletConfiguration' },
    // Only the pods of the tests can reach it.
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: 'AlwaysAllow' },
    ...{
      clusterDNS: [NODE_ADDRESS],
      clusterDomain: 'cluster.local',
      volumePluginDir: '/var/lib/volume-plugins',
    },
    // The machine is not the kubelet's: it must not tune it, and must put up with its swap and its full disk.
    ...{ protectKernelDefaults: true, oomScoreAdj: 0, failSwapOn: false, failCgroupV1: false },
    ...{ imageGCHighThresholdPercent: 100, evictionHard: { 'memory.available': '100Mi' } },
  });
  mkdirSync(path('cni'));
  const ipam = { type: 'host-local', subnet: POD_NETWORK, routes: [{ dst: SERVICE_NETWORK }] };
  write('cni/pods.conflist', {
    ...{ cniVersion: '0.4.0', name: BRIDGE },
    plugins: [{ type: 'bridge', bridge: BRIDGE, isGateway: true, hairpinMode: true, ipam }],
  });
  write(
    'containerd.toml',
    `version = 2
# It would write to /opt.
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  disable_apparmor = true
  restrict_oom_score_adj = true
  sandbox_image = "${PAUSE_IMAGE}"
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "${CNI_PLUGINS}"
  conf_dir = ${JSON.stringify(path('cni'))}
`,
  );
  write(
    'Corefile',
    `. {
  cache ${DNS_TTL_SECONDS}
  loadbalance
  kubernetes cluster.local in-addr.arpa {
    ttl ${DNS_TTL_SECONDS}
    kubeconfig kubeconfig
  }
}
`,
  );
}
