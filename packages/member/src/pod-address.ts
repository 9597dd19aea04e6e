import { readFileSync } from 'node:fs';
import { attempt } from '@coterie/sdk/internal';

const KUBELET_HEADER = '# Kubernetes-managed hosts file.\n';

/**
 * The address of this pod, if `name` is its name. For up to 30 s, DNS has none or that of the previous pod. The kubelet
 * writes the right one into the hosts file, but under the full name, to which the resolver does not complete a shorter
 * one. Returns undefined if the name is another one, this is no pod, or it has two IP versions, of which DNS has to
 * choose one.
 */
export function podAddress(name: string, hosts: string = readHosts()): string | undefined {
  if (!hosts.startsWith(KUBELET_HEADER)) return undefined;
  // The pod's `hostAliases` follow under a second comment.
  const [own = ''] = hosts.slice(KUBELET_HEADER.length).split('#');
  const addresses = own
    .split('\n')
    .map((line) => line.split(/\s+/))
    .filter(([, fullName]) => `${fullName}.`.startsWith(`${name.toLowerCase()}.`))
    .map(([address]) => address);
  return addresses.length === 1 ? addresses[0] : undefined;
}

function readHosts(): string {
  return attempt(() => readFileSync('/etc/hosts', 'utf8')) ?? '';
}
