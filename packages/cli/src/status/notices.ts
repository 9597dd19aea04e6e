import type { Finding } from '@coterie/cli-kit';
import { namedNodes } from './link-findings.js';
import { UNKNOWN } from './plugin-versions.js';
import type { Snapshot } from './snapshot.js';

/** Something that an operator should know. It is no finding, because a rollout waits for "All is well." after each node. */
export type Notice = Pick<Finding, 'what' | 'hint'>;

export function versionNotices(now: Snapshot): Notice[] {
  return [...differentVersions(now), ...unknownVersions(now)];
}

function differentVersions({ pluginVersions = {}, versions: releases = {} }: Snapshot): Notice[] {
  return Object.entries(pluginVersions).flatMap(([name, byNode]) => {
    const known = Object.entries(byNode).filter(([, version]) => version !== '' && version !== UNKNOWN);
    const versions = [...new Set(known.map(([, version]) => version))];
    // The plugins that come with Coterie have its version, and different releases have a finding of their own.
    if (versions.length < 2 || known.every(([node, version]) => version === releases[node])) return [];
    const groups = versions.map((version) => `${version} on ${namedNodes(nodesWith(version, byNode))}`);
    return {
      what: `The nodes run different versions of the plugin ${name}: ${groups.join('; ')}.`,
      hint: 'That is expected during a rollout. To finish it, install one version on all nodes, and restart them one by one.',
    };
  });
}

/** Silence must not pass for agreement. Without the plugin history, a node hears of no other node's plugins. */
function unknownVersions({ pluginVersions = {}, plugins }: Snapshot): Notice[] {
  const added = plugins
    .filter(({ name, packageName, version }) => {
      return Object.hasOwn(pluginVersions, name) && version !== '' && !packageName.startsWith('@coterie/');
    })
    .map(({ name }) => name);
  const silent = nodesWith(UNKNOWN, pluginVersions['history'] ?? {});
  if (added.length === 0 || silent.length === 0) return [];
  return [
    {
      what: `The ${added.length === 1 ? 'version' : 'versions'} of ${added.join(', ')} on ${namedNodes(silent)} cannot be compared.`,
      hint: 'Run "coterie status" there. Nodes exchange versions only if they run @coterie/engine-history later than 0.1.11.',
    },
  ];
}

function nodesWith(version: string, byNode: Readonly<Record<string, string>>): number[] {
  return Object.keys(byNode)
    .filter((node) => byNode[node] === version)
    .map(Number);
}
