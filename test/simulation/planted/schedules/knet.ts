import type { NodeId } from '@coterie/sdk';
import { runSchedule, type Fault, type Script } from '@coterie/test-support/ring-campaign/index';
import { PromptnessCheck, applyFault, keepsRing, lines, script, talk, TOKEN_MS } from './script.js';

type Conditions = Extract<Fault, { kind: 'link' }>['conditions'];

function knet(links: number, mode = 'passive'): Script['cluster'] {
  return { nodes: 3, transport: 'knet', links, config: { totem: { netmtu: 8000, link_mode: mode } } };
}

function firstLink(conditions: Conditions, from: NodeId | null = null): Fault {
  return { kind: 'link', link: 0, from, to: null, bothWays: false, conditions };
}

function failover(fault: Fault): () => Promise<string[]> {
  return script(knet(2), (target) => keepsRing(target, 'L5', 8, () => applyFault(fault, target)));
}

function longMessages(conditions: Conditions): () => Promise<string[]> {
  return script(knet(1), async (target) => {
    applyFault(firstLink(conditions), target);
    await talk(target, 20, 7000);
    await target.world.run(TOKEN_MS);
  });
}

export const scripts = {
  deadLink: failover(firstLink({ cut: true })),
  oneWayLink: failover(firstLink({ cut: true }, 1)),
  slowLink: failover(firstLink({ delay: 1.5 * TOKEN_MS })),
  smallMtu: failover(firstLink({ mtu: 1000 })),
  longMessages: longMessages({}),
  lostFragments: longMessages({ loss: 0.05 }),
  damagedPackets: longMessages({ damage: 0.05 }),
  // The end of every schedule counts duplicates, and changes the key.
  activeLinks: script(knet(2, 'active'), () => undefined),
  keyChange: script(knet(1), () => undefined),

  /** The node is back before its links go down, and uses the same frame numbers again. */
  restart: script(knet(1), async (target) => {
    await talk(target, 50, 50);
    target.world.crash(3);
    await new PromptnessCheck(target).start(3);
  }),
};

export async function random(seed: number): Promise<string[]> {
  return lines((await runSchedule(seed, 'knet')).violations);
}
