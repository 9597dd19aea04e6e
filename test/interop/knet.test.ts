import { describeWith, type Need, oneIn, program, root } from '@coterie/test-support';
import type { ClusterPlan } from '@coterie/test-support/cluster/cluster';
import { delayNeeds } from '@coterie/test-support/cluster/delay';
import { describeTrials } from '@coterie/test-support/cluster/describe-trials';
import { boot, crash, messages } from '@coterie/test-support/cluster/scenarios';
import { Trial } from '@coterie/test-support/cluster/trial';
import {
  allLinksCut,
  changeKind,
  keyChange,
  keyForgotten,
  keyRefused,
  linkByReload,
  linkCut,
  narrowed,
  unsteadyLink,
  wrongKey,
} from './knet-scenarios.js';

const needs: Need[] = [
  root,
  ...delayNeeds,
  ...['corosync', 'corosync-cfgtool', 'gcc', 'ip', 'iptables', 'nsenter', 'setpriv'].map(program),
];

const corosync = 'corosync';
const coteried = 'coteried';

/** Messages that share a packet, that need several packets, and that need several of the longest frames. */
const traffic = messages([
  [1, 10],
  [64, 40],
  [1446, 40],
  [8000, 40],
  [65_400, 10],
  [200_000, 5],
  [1_000_000, 2],
]);

const ring = (plan: Omit<ClusterPlan, 'transport' | 'token' | 'library'>): ClusterPlan => ({
  ...plan,
  transport: 'knet',
  token: 2000,
  library: 'libcpg',
});

/** Any two of these choices occur together in one trial: the nodes with Coterie, links, encryption, link_mode and IP version. */
const mixtures: Record<string, Trial> = {
  'with coteried as the lowest, not encrypted': new Trial(ring({ nodes: [coteried, corosync, corosync] }), [
    boot([1, 2, 3], 0),
    traffic,
    crash([1, 2]),
  ]),
  'with coteried in the middle, encrypted, active on two links': new Trial(
    ring({
      nodes: [corosync, coteried, corosync],
      encrypted: true,
      wiring: { links: 2 },
      totem: ['link_mode: active'],
    }),
    [boot([3, 2, 1], 0), traffic, linkCut(2, 0, 'later')],
  ),
  'with coteried as the highest, not encrypted, in turns on two links': new Trial(
    ring({ nodes: [corosync, corosync, coteried], wiring: { links: 2 }, totem: ['link_mode: rr'] }),
    [boot([1, 2, 3], 500), traffic, linkCut(1, 1, 'later')],
  ),
  'with corosync as the highest, encrypted, in turns on two links of IPv6': new Trial(
    ring({
      nodes: [coteried, coteried, corosync],
      encrypted: true,
      wiring: { links: 2, ipv6: true },
      totem: ['link_mode: rr'],
    }),
    [boot([3, 1, 2], 500), traffic, linkCut(3, 0, 'later')],
  ),
  'with corosync as the lowest, encrypted, over IPv6': new Trial(
    ring({ nodes: [corosync, coteried, coteried], encrypted: true, wiring: { ipv6: true } }),
    [boot([2, 3, 1], 0), traffic, crash([3, 1])],
  ),
  'with corosync in the middle, not encrypted, active on two links of IPv6': new Trial(
    ring({
      nodes: [coteried, corosync, coteried],
      wiring: { links: 2, ipv6: true },
      totem: ['link_mode: active'],
    }),
    [boot([1, 3, 2], 0), traffic, allLinksCut(2)],
  ),
};

/** Changes of keys and links, and nodes that change to the other kind. */
const changes: Record<string, Trial> = {
  'that goes over to coteried and back, on two links': new Trial(
    ring({ nodes: [corosync, corosync, corosync], encrypted: true, wiring: { links: 2 } }),
    [boot([1, 2, 3], 0), changeKind([1, 2, 3], coteried), changeKind([2, 1, 3], corosync), traffic],
  ),
  'of both whose links and keys change': new Trial(
    ring({ nodes: [corosync, coteried, coteried], encrypted: true, wiring: { links: 2 } }),
    [boot([1, 2, 3], 0), linkByReload(0), keyChange, wrongKey(2), keyForgotten(3), traffic],
  ),
};

/** Scenarios that a ring of coteried survives, but not one of corosync. */
const ours: Record<string, Trial> = {
  'of coteried, encrypted on two links': new Trial(
    { ...ring({ nodes: [coteried, coteried, coteried], encrypted: true, wiring: { links: 2 } }) },
    [
      boot([1, 2, 3], 0),
      linkCut(3, 0, 'at once'),
      traffic,
      unsteadyLink(2, 0),
      narrowed(2, 3000),
      allLinksCut(1),
      keyChange,
      keyRefused(2),
    ],
  ),
};

const mixed = Object.fromEntries(oneIn(3, Object.entries(mixtures)));

describeWith(needs, 'a ring over knet', () => describeTrials({ ...mixed, ...changes, ...ours }, 2));
