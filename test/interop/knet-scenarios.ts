import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { now, untilNone } from '@coterie/test-support';
import type { Cluster, Kind } from '@coterie/test-support/cluster/cluster';
import { Hosts } from '@coterie/test-support/cluster/hosts';
import { newKey, readKey, writeKey } from '@coterie/test-support/cluster/keys';
import { comeBack, ids, patience, type Scenario, underLoad } from '@coterie/test-support/cluster/scenarios';
import { Stopwatch } from '@coterie/test-support/cluster/stopwatch';

/** Milliseconds after which libknet detects a dead link as fast as possible. At first it waits for ten times the timeout. */
const SETTLING = 10_000;

/** Returns the hosts of a cluster if they have cables. */
function hostsOf({ hosts }: Cluster): Hosts {
  if (!(hosts instanceof Hosts)) throw new Error('these hosts have no cables');
  return hosts;
}

/**
 * Interrupts a link. All members must stay, because there is another link.
 *
 * @param when `at once`: directly after the ring has formed, which corosync does not survive
 */
export function linkCut(node: number, link: number, when: 'at once' | 'later'): Scenario {
  const early = when === 'at once' ? ' as soon as the ring stands' : '';
  return {
    title: `keeps all members when node ${node} loses link ${link}${early} and gets it back`,
    async run(cluster) {
      if (when === 'later') await delay(cluster.wholeSince + SETTLING - now());
      const cut = now();
      await underLoad(cluster, () => hostsOf(cluster).cable(node, link).cut());
      await underLoad(cluster, () => cluster.hosts.heal());
      mustHaveStayed(cluster, cut);
    },
  };
}

/** Makes one link unreliable while the other one works. */
export function unsteadyLink(node: number, link: number): Scenario {
  return {
    title: `keeps all members while link ${link} of node ${node} works only in one direction, is slow, and goes up and down`,
    async run(cluster) {
      const hosts = hostsOf(cluster);
      const cable = hosts.cable(node, link);
      const other = ids(cluster).find((id) => id !== node)!;
      const start = now();
      await underLoad(cluster, () => hosts.deafen(node, other, link));
      await hosts.heal();
      await underLoad(cluster, () => cable.slow(50));
      await hosts.heal();
      await underLoad(cluster, async () => {
        for (let times = 0; times < 5; times++) {
          await cable.cut();
          await delay(700);
          await cable.join();
          await delay(700);
        }
      });
      mustHaveStayed(cluster, start);
    },
  };
}

/** @throws Error if a node has been in a ring without all others since then */
function mustHaveStayed(cluster: Cluster, since: number): void {
  for (const { id, client } of cluster.nodes) {
    for (const line of client.lines) {
      if (line.kind === 'quorum' && line.at >= since && line.members.length < cluster.nodes.length)
        throw new Error(`node ${id} was in a ring of ${line.members.join()}`);
    }
  }
}

export function allLinksCut(node: number): Scenario {
  return {
    title: `continues without node ${node} when all its links fail, and takes it back within 8 s`,
    async run(cluster) {
      const hosts = hostsOf(cluster);
      const others = ids(cluster).filter((id) => id !== node);
      await underLoad(cluster, async () => {
        for (const link of hosts.links) await hosts.cable(node, link).cut();
        await cluster.agree(others, patience(cluster) + cluster.failover);
        await cluster.agree([node], patience(cluster) + cluster.failover);
        using back = new Stopwatch();
        await hosts.heal();
        const merged = await cluster.agree(ids(cluster), patience(cluster));
        back.mustBeWithin(8000, merged, 'one ring after the links were back');
      });
    },
  };
}

/** Drops large packets to a node without an error message to the senders. */
export function narrowed(node: number, limit: number): Scenario {
  return {
    title: `delivers again within ${limit / 1000} s after packets over 1000 bytes to node ${node} begin to get lost`,
    async run(cluster) {
      const hosts = hostsOf(cluster);
      cluster.load(8000, 20_000);
      using watch = new Stopwatch();
      for (const link of hosts.links) await hosts.cable(node, link).narrow(1000);
      const narrow = now();
      let flowing = 0;
      await untilNone(
        () => {
          for (const sender of cluster.nodes) {
            const first = sender.client.lines.find((line) => line.kind === 'sent' && line.at > narrow);
            if (first?.kind !== 'sent') return `node ${sender.id} has sent none`;
            for (const { id, client } of cluster.nodes) {
              const got = client.lines.findLast(
                (line) =>
                  line.kind === 'got' && line.from === sender.client.self && line.counter >= first.counter,
              );
              if (got === undefined) return `node ${id} has got none of node ${sender.id}`;
              flowing = Math.max(flowing, got.at);
            }
          }
          return undefined;
        },
        'messages that were sent since',
        patience(cluster),
      );
      watch.mustBeWithin(limit, flowing, 'messages of 8000 bytes from all to all');
      await cluster.quiet();
      await hosts.heal();
    },
  };
}

/** Replaces one node after the other, so that both kinds are in the ring for some time. */
export function changeKind(order: readonly number[], kind: Kind): Scenario {
  return {
    title: `works while nodes ${order.join(', ')} become ${kind} one after the other`,
    async run(cluster) {
      await underLoad(cluster, async () => {
        for (const id of order) {
          await cluster.node(id).stop();
          cluster.replace(id, kind);
          await comeBack(cluster, id);
        }
      });
    },
  };
}

const folderOf = (cluster: Cluster, id: number): string => join(cluster.folder, `${id}`);

/** Makes all nodes read their configuration again, with corosync's tool. It fails while a ring forms, as a user would see. */
async function reload(cluster: Cluster, on: number): Promise<void> {
  await untilNone(
    async () => {
      const { code, output } = await cluster.node(on).run('corosync-cfgtool', '-R');
      if (code === 0) return undefined;
      if (!output.includes('CS_ERR_TRY_AGAIN')) throw new Error(`${output}\n${cluster.node(on).log()}`);
      return output;
    },
    `the reload on node ${on}`,
    patience(cluster),
  );
}

/** Removes the addresses of a link from the nodelist, and adds them again. */
export function linkByReload(link: number): Scenario {
  return {
    title: `keeps its ring while a reload removes link ${link} and another one adds it again`,
    async run(cluster) {
      const { ring } = cluster.node(1).client;
      const files = ids(cluster).map((id) => join(folderOf(cluster, id), 'corosync.conf'));
      const before = files.map((file) => readFileSync(file, 'utf8'));
      const addresses = new RegExp(`^ *ring${link}_addr: .*\\n`, 'gm');
      const shown = async (wanted: boolean) => {
        for (const id of ids(cluster)) {
          await untilNone(
            async () => {
              const { output } = await cluster.node(id).run('corosync-cfgtool', '-n');
              const connected = output.match(new RegExp(`LINK: ${link} .* connected`, 'g'))?.length ?? 0;
              return connected === (wanted ? cluster.nodes.length - 1 : 0) ? undefined : output;
            },
            `link ${link} to be ${wanted ? 'there' : 'gone'}`,
            patience(cluster),
          );
        }
      };
      await underLoad(cluster, async () => {
        files.forEach((file, i) => writeFileSync(file, before[i]!.replace(addresses, '')));
        await reload(cluster, 1);
        await shown(false);
        files.forEach((file, i) => writeFileSync(file, before[i]!));
        await reload(cluster, 1);
        await shown(true);
      });
      const now = cluster.node(1).client.ring;
      if (now !== ring) throw new Error(`ring ${ring} became ${now}`);
    },
  };
}

export const keyChange: Scenario = {
  title: 'works while the key changes, and takes back a node that has only the new key',
  async run(cluster) {
    const key = newKey();
    await underLoad(cluster, async () => {
      for (const id of ids(cluster)) writeKey(folderOf(cluster, id), key);
      await reload(cluster, 1);
      await cluster.agree(ids(cluster), patience(cluster) + cluster.failover);
      const last = cluster.nodes.length;
      await cluster.node(last).stop();
      await comeBack(cluster, last);
    });
  },
};

/** Gives a new key to all nodes but one. The nodes of Coterie compare their keys before they use a new one. */
export function keyRefused(node: number): Scenario {
  return {
    title: `refuses a new key that node ${node} does not have, and keeps all members`,
    async run(cluster) {
      const key = newKey();
      const others = ids(cluster).filter((id) => id !== node);
      const start = now();
      await underLoad(cluster, async () => {
        for (const id of others) writeKey(folderOf(cluster, id), key);
        const { code, output } = await cluster.node(others[0]!).run('corosync-cfgtool', '-R');
        if (code === 0) throw new Error(`it was taken: ${output}`);
      });
      writeKey(folderOf(cluster, node), key);
      await underLoad(cluster, () => reload(cluster, node));
      mustHaveStayed(cluster, start);
    },
  };
}

/** Gives a new key to all nodes but one, which corosync does not notice. */
export function keyForgotten(node: number): Scenario {
  return {
    title: `forms one ring again when node ${node} gets the new key later than the others`,
    async run(cluster) {
      const key = newKey();
      const others = ids(cluster).filter((id) => id !== node);
      for (const id of others) writeKey(folderOf(cluster, id), key);
      await reload(cluster, others[0]!);
      // A ring of corosync breaks within this time.
      await delay(cluster.failover);
      writeKey(folderOf(cluster, node), key);
      await reload(cluster, node);
      await cluster.agree(ids(cluster), patience(cluster) + cluster.failover);
      await cluster.exchange(300, 10);
    },
  };
}

export function wrongKey(node: number): Scenario {
  return {
    title: `works without node ${node} while it has a different key`,
    async run(cluster) {
      const others = ids(cluster).filter((id) => id !== node);
      const right = readKey(folderOf(cluster, node));
      await cluster.node(node).stop();
      writeKey(folderOf(cluster, node), newKey());
      await cluster.start(node);
      await cluster.agree([node], patience(cluster));
      await cluster.agree(others, patience(cluster));
      await cluster.node(node).stop();
      writeKey(folderOf(cluster, node), right);
      await cluster.start(node);
      await cluster.agree(ids(cluster), patience(cluster));
    },
  };
}
