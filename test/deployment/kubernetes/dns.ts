import { until } from '@coterie/test-support';
import type { Kubernetes } from './kubernetes.js';
import { DNS_TTL_SECONDS } from './settings.js';

interface Record {
  readonly address: string;
  readonly ttl: number;
}

/** What CoreDNS tells the pods about a name. */
export async function lookUp(cluster: Kubernetes, name: string): Promise<readonly Record[]> {
  const code = `console.log(JSON.stringify(await dns.promises.resolve4('${name}.default.svc.cluster.local', { ttl: true })))`;
  return JSON.parse(
    await cluster.type('node -e "$(cat)"', cluster.folder, `(async () => ${code})()`),
  ) as Record[];
}

/** Waits until CoreDNS has just cached a name, so that it hides a change for the longest time. */
export async function freshlyCached(cluster: Kubernetes, name: string): Promise<void> {
  const isFresh = async (): Promise<boolean> => (await lookUp(cluster, name))[0]!.ttl >= DNS_TTL_SECONDS - 1;
  await until(isFresh, `a fresh answer for ${name}`, 4000 * DNS_TTL_SECONDS, 500);
}
