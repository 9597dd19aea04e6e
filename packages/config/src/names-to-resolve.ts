import { isHostName } from './address.js';
import { chosenTransport } from './capabilities.js';
import type { Host, LoadInput, NamesToResolve, Source } from './configuration.js';
import { parseCorosyncConf, sectionsOf, valueOf, type Section } from './corosync-conf.js';
import { accountNumber } from './database-keys.js';
import { ipVersionOf } from './host-names.js';
import { interpret } from './interpret.js';
import { withoutLabels } from './labels.js';
import { localEntry } from './local-node.js';
import { Problems } from './problems.js';

const ADDRESSES = Array.from({ length: 8 }, (_, link) => `ring${link}_addr`);

type Sources = Pick<LoadInput, 'file' | 'text' | 'sections' | 'uidgidFiles' | 'node' | 'running'> &
  Partial<Pick<LoadInput, 'pluginSchemas' | 'capabilities'>>;

/** The names in a configuration and its `uidgid.d`, for {@link LoadInput.host}. A file with errors has none. */
export function namesToResolve({
  uidgidFiles = [],
  node,
  running,
  pluginSchemas = new Map(),
  ...source
}: Sources): NamesToResolve {
  const own = rootOf(source);
  const nodes = sectionsOf(own, 'nodelist').flatMap((nodelist) => sectionsOf(nodelist, 'node'));
  const grants = [own, ...uidgidFiles.map(rootOf)].flatMap((root) =>
    ['uidgid', 'readers'].flatMap((name) => sectionsOf(root, name)),
  );
  const accounts = (key: string) => valuesOf(grants, key).filter((name) => accountNumber(name) === undefined);
  const totem = sectionsOf(own, 'totem');
  const transport = chosenTransport(totem, source);
  const hosts = valuesOf(nodes, ...ADDRESSES).filter(isHostName);
  const entries = nodes.map((section) => {
    const links = ADDRESSES.flatMap((key) => valueOf([section], key) ?? []).map((address) => ({ address }));
    return { name: valueOf([section], 'name'), address: links[0]?.address ?? '', links };
  });
  const withoutId = nodes.filter((section) => !transport.maxNodeId && !Number(valueOf([section], 'nodeid')));
  const sourcesOfIds = valuesOf(withoutId, 'ring0_addr').filter(isHostName);
  const isKnown = node !== undefined || running !== undefined || nodes.length === 0;
  return {
    hosts,
    aliases: isKnown
      ? []
      : valuesOf(nodes, 'name').filter((name) => isHostName(name) && !hosts.includes(name)),
    ipVersion: ipVersionOf(valueOf(totem, 'ip_version'), transport),
    suffices: (host: Host) =>
      (isKnown || localEntry(entries, host) !== undefined) &&
      sourcesOfIds.every((name) => host.resolved?.has(name)),
    users: [...new Set([...accounts('uid'), ...usersOf(withoutLabels(own, pluginSchemas), pluginSchemas)])],
    groups: accounts('gid'),
  };
}

function rootOf(source: Source): Section {
  const { root, problems } = parseCorosyncConf(source);
  return problems.failed ? { ...root, items: [] } : root;
}

/** The users that the sections of plugins name. */
function usersOf(root: Section, schemas: LoadInput['pluginSchemas']): string[] {
  return [...schemas].flatMap(([name, schema]) => {
    const { users } = interpret(name, sectionsOf(root, name), schema, new Problems(''), false);
    return users.map(({ user }) => user);
  });
}

/** The different values of these settings, in the order of the file. */
function valuesOf(sections: readonly Section[], ...keys: readonly string[]): string[] {
  const items = sections.flatMap((section) => section.items);
  const values = items.flatMap((item) =>
    item.kind === 'entry' && keys.includes(item.key) ? item.value : [],
  );
  return [...new Set(values)];
}
