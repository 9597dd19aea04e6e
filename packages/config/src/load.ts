import { value, type DatabaseValue, type TotemTransportSettings } from '@coterie/contract';
import { isHost } from './address.js';
import { chosenTransport, ownCipher, type ChosenTransport } from './capabilities.js';
import { hasCorosyncKeys, LENIENT_SECTIONS } from './compatibility.js';
import type { Configuration, Loaded, LoadInput, SectionSchema, SystemSettings } from './configuration.js';
import { parseCorosyncConf, sectionsOf, type Section } from './corosync-conf.js';
import { cryptoOf, leavesCipherOpen, needsKey } from './crypto.js';
import { accessKeys, databaseKeys } from './database-keys.js';
import { didYouMean } from './did-you-mean.js';
import { checkHostNames, ipVersionOf } from './host-names.js';
import { interpret, type Interpreted } from './interpret.js';
import { joinNodelists } from './joined-nodelist.js';
import { sharedKey } from './key.js';
import { withoutLabels } from './labels.js';
import { checkOwnAddress, findLocalNode } from './local-node.js';
import { loggingSettings } from './logging.js';
import { checkMisplaced, intendedSection } from './misspelt-section.js';
import { readNodes, reportWithoutAddress, type ListedNode } from './nodes.js';
import { niceValue } from './priority.js';
import { Problems } from './problems.js';
import { checkForProxmox } from './proxmox.js';
import { checkRemoval } from './removal.js';
import { coreSchemas } from './schema-sections.js';
import { totemSchemaFor } from './schema-totem.js';
import { resolveSettings } from './secrets/resolve.js';
import { hasSecrets } from './secrets/schema-cursor.js';
import { harmlessSections, Secrets, secretSections } from './secrets/secrets.js';
import { shown } from './text.js';
import { runtimeKeys, totemSettings } from './runtime-keys.js';
import { checkTiming, deriveTiming, type TotemTiming } from './totem-timing.js';
import { linkPort, type TotemSection } from './totem-section.js';
import { checkCrypto, checkInstalled, transportSettings } from './transport.js';
import { uidgidFile } from './uidgid-file.js';
import { withUnownedMarks } from './unowned-keys.js';
import { checkWantedEncryption } from './wanted-encryption.js';

const NOZZLE = 'nozzle';

/**
 * Reads, checks and completes a configuration. Pure: everything it needs is in `input`. All problems are
 * reported, in the order of their lines, not only the first.
 */
export function loadConfiguration(input: LoadInput): Loaded {
  const { root: written, problems } = parse(input);
  if (input.isOfProxmox && !problems.failed) checkForProxmox(written, input, problems);
  const root = problems.failed ? written : withoutLabels(written, input.pluginSchemas);
  joinNodelists(root, problems);
  const grants = (input.uidgidFiles ?? []).map((source) => {
    const parsed = parseCorosyncConf(source);
    return { ...parsed, keys: uidgidFile(parsed.root, input, parsed.problems) };
  });
  const configuration = problems.failed ? undefined : check(root, input, problems);
  const all = [problems, ...grants.map((grant) => grant.problems)].flatMap(({ list }) =>
    list.toSorted((a, b) => a.line - b.line),
  );
  if (configuration === undefined || all.some(({ severity }) => severity === 'error'))
    return { problems: all };
  for (const { keys } of grants) for (const [key, granted] of keys) configuration.keys.set(key, granted);
  return { configuration, problems: all };
}

/** Parses the file. The messages quote no line of a section that may hold a secret, because read-only users see them. */
function parse(input: LoadInput): { root: Section; problems: Problems } {
  const secret = secretSections(input);
  const { root, problems } = parseCorosyncConf(input, secret);
  if (problems.list.length === 0) return { root, problems };
  const unowned = root.items.flatMap((item) =>
    item.kind === 'section' && !isShared(item.name) && !input.pluginSchemas.has(item.name) ? item.name : [],
  );
  const masked = parseCorosyncConf(input, [...secret, ...unowned]).problems;
  // The parser replaces an invalid name of a subsection in a secret section, which must not make the file valid.
  return { root, problems: masked.failed === problems.failed ? masked : problems };
}

/** Whether corosync has the section too. */
function isShared(section: string): boolean {
  return coreSchemas.has(section) || LENIENT_SECTIONS.has(section);
}

type MutableConfiguration = Configuration & { readonly keys: Map<string, DatabaseValue> };

/** What is in a file without syntax errors; undefined if it cannot be used. */
function check(root: Section, input: LoadInput, problems: Problems): MutableConfiguration | undefined {
  if (root.items.length === 0) {
    problems.error('COTERIE_E_CONFIG_MISSING', 0, 'the file has no settings at all.');
    return undefined;
  }
  const transport = chosenTransport(sectionsOf(root, 'totem'), input);
  const schemas = new Map([...input.pluginSchemas, ...coreSchemas]).set('totem', totemSchemaFor(transport));
  reportUnowned(root, schemas, input, problems);
  checkMisplaced(root, input.pluginSchemas, problems);
  const sections = new Map<string, Interpreted>();
  const ofPlugins = new Map(
    [...input.pluginSchemas].filter(([name, schema]) => !isShared(name) || hasSecrets(schema)),
  );
  const { resolved, visible, hidden } = resolveSettings(
    root,
    ofPlugins,
    [...schemas.keys()],
    input,
    problems,
  );
  const hiddenByLine = new Map(hidden.map((setting) => [setting.line, setting]));
  for (const [name, schema] of schemas)
    sections.set(
      name,
      interpret(name, sectionsOf(resolved, name), schema, problems, isShared(name), hiddenByLine),
    );
  for (const { users } of sections.values()) checkUsers(users, input, problems);
  const totem = sections.get('totem') as Interpreted;
  const nodelist = sections.get('nodelist') as Interpreted;
  checkLogging(sections.get('logging') as Interpreted, problems);
  const system = systemSettings(sections.get('system') as Interpreted, problems);
  const isInstalled = checkInstalled(totem, transport, input.transports, problems);
  if (isInstalled && !checkWantedEncryption(root, totem, transport, input.key, problems))
    checkCrypto(totem, transport, problems);
  checkNozzle(root, transport, problems);
  const nodes = checkNodelist(root, nodelist, totem, transport, input, problems);
  const timing = checkedTiming(totem, nodes.length, problems);
  const local = localNode(nodes, nodelist, input, problems);
  if (nodes.length > 0) checkRemoval(input.text ?? '', local?.node.nodeId, problems);
  const settings = isInstalled
    ? transportSettings(totem, transport, nodes, local?.node, input.host, timing, problems)
    : undefined;
  const ipVersion = ipVersionOf((totem.value as TotemSection).ip_version, transport);
  checkHostNames(nodes, local, input.host, ipVersion, problems);
  const isSealed = isInstalled && transport.encryption && needsKey(cryptoOf(totem.value as TotemSection));
  const key = isSealed ? sharedKey(totem, input, problems) : undefined;
  // This key was read only to find out whether it exists.
  if (!isSealed && leavesCipherOpen(totem.value as TotemSection, transport)) input.key?.bytes?.fill(0);
  // Plugins can ask for sections.
  delete totem.value['key'];
  const access = accessKeys(root, input.host, problems);
  const items = visible.items.filter(
    (item) => item.kind === 'entry' || schemas.has(item.name) || !input.withholds?.(item.name),
  );
  const written = problems.failed ? undefined : databaseKeys({ ...visible, items }, schemas, problems);
  if (problems.failed || written === undefined || local === undefined || settings === undefined) {
    key?.wipe();
    return undefined;
  }
  const keys = withUnownedMarks(written, schemas);
  for (const [name, granted] of access) keys.set(name, granted);
  addNodeKeys(keys, nodes, local);
  addTotemKeys(keys, transport, totem, settings, timing);
  return {
    file: input.file,
    clusterName: settings.clusterName,
    transport: transport.name,
    capabilities: transport,
    totem: {
      ...totemSettings(timing, local.node.nodeId, settings.netmtu, (key) => keys.get(key)),
      votes: new Map(nodes.map(({ node }) => [node.nodeId, node.votes])),
    },
    transportSettings: settings,
    key,
    secrets: new Secrets(secretSections(input), harmlessSections(input), hidden),
    nodes: nodes.map(({ node }) => node),
    local: local.node,
    logging: loggingSettings(keys),
    system,
    section: (name) => sections.get(name)?.value ?? {},
    hasOwnSection: (engine) =>
      (input.engineSections ?? []).some(
        ({ name, fallsBack }) => name === engine && (!fallsBack || sectionsOf(root, name).length > 0),
      ),
    lineOf: (setting) => {
      const [name = '', ...path] = setting.split('.');
      const lines = sections.get(name)?.lines;
      for (; path.length > 0; path.pop()) {
        const line = lines?.get(`/${path.join('/')}`);
        if (line !== undefined) return line;
      }
      return lines?.get('') ?? 0;
    },
    keys,
  };
}

/**
 * Reports the sections and settings at the top that belong to nobody. corosync keeps them, so they only get a warning,
 * unless a plugin would miss its settings.
 */
function reportUnowned(
  root: Section,
  schemas: ReadonlyMap<string, SectionSchema>,
  { pluginSchemas }: LoadInput,
  problems: Problems,
): void {
  for (const item of root.items) {
    const { line } = item;
    if (item.kind === 'entry') {
      const [first = ''] = item.key.split('.');
      const remedy = schemas.has(first) ? `; write it into "${first} { }"` : '';
      problems.warning(
        'COTERIE_W_CONFIG_UNOWNED',
        line,
        `${shown(item.key)} has no effect outside of a section${remedy}.`,
      );
    } else if (!schemas.has(item.name) && item.name !== NOZZLE) {
      const meant = intendedSection(item, root, pluginSchemas);
      if (meant !== undefined) {
        problems.error(
          'COTERIE_E_CONFIG_SECTION',
          line,
          `no installed plugin has the section ${shown(item.name)}, and the section "${meant}" is missing, so its defaults would apply. Rename the section to "${meant}". If it has another purpose, add an empty section "${meant}".`,
        );
        continue;
      }
      const hint = didYouMean(item.name, schemas.keys());
      problems.warning(
        'COTERIE_W_CONFIG_UNOWNED',
        line,
        `no installed plugin has the section ${shown(item.name)}.${hint}`,
      );
    }
  }
}

/**
 * Looks for the users of programs. If one is missing, its programs cannot start. The node joins the ring all the same,
 * and the other nodes can reload.
 */
function checkUsers(named: Interpreted['users'], { host, strict }: LoadInput, problems: Problems): void {
  for (const { user, line } of named) {
    if (host.users === undefined || host.users.has(user)) continue;
    const what = `this host has no user ${shown(user)}`;
    if (strict) problems.error('COTERIE_E_CONFIG_ACCOUNT', line, `${what}.`);
    else
      problems.warning(
        'COTERIE_W_CONFIG_ACCOUNT',
        line,
        `${what}, so the program that should run as this user cannot start.`,
      );
  }
}

/** A network device whose packets travel with those of the ring: part of kronosnet. */
function checkNozzle(root: Section, transport: ChosenTransport, problems: Problems): void {
  // corosync does not know of a section with nothing in it.
  const section = sectionsOf(root, NOZZLE).find(({ items }) => items.length > 0);
  if (section === undefined) return;
  if (hasCorosyncKeys(transport)) {
    problems.error(
      'COTERIE_E_CONFIG_UNSUPPORTED',
      section.line,
      'Coterie does not support nozzle devices. Remove the section on every node. A VPN such as WireGuard can do the same.',
    );
  } else {
    problems.warning(
      'COTERIE_W_CONFIG_IGNORED',
      section.line,
      `the section nozzle has no effect with transport ${transport.name}.`,
    );
  }
}

function checkLogging({ value: section, lines }: Interpreted, problems: Problems): void {
  const wanted = section.to_logfile === 'yes' || section.to_logfile === 'on';
  if (wanted && section.logfile === undefined) {
    problems.warning(
      'COTERIE_W_CONFIG_IGNORED',
      lines.get('/to_logfile') ?? 0,
      '"logging.to_logfile" has no effect without a "logfile".',
    );
  }
}

function checkNodelist(
  root: Section,
  nodelist: Interpreted,
  totem: Interpreted,
  transport: ChosenTransport,
  { host }: LoadInput,
  problems: Problems,
): ListedNode[] {
  const context = {
    host,
    transport,
    mcastport: linkPort(totem.value as TotemSection, 0),
    clearHighBit: totem.value.clear_node_high_bit === 'yes',
  };
  const nodes = readNodes(nodelist, context, problems);
  if (!Array.isArray(nodelist.value.node)) {
    problems.error(
      'COTERIE_E_CONFIG_NODELIST',
      sectionsOf(root, 'nodelist')[0]?.line ?? 0,
      'the file needs a section nodelist that has a section node for every node of the cluster.',
    );
  }
  return nodes;
}

function localNode(
  nodes: readonly ListedNode[],
  nodelist: Interpreted,
  input: LoadInput,
  problems: Problems,
): ListedNode | undefined {
  const mistyped = nodes.some(({ links }) => !links.every(({ address }) => isHost(address)));
  const uncertain = mistyped || problems.list.some(({ code }) => code === 'COTERIE_E_CONFIG_DUPLICATE_NODE');
  if (nodes.length === 0 || uncertain) return undefined;
  const local = findLocalNode(nodes, input, problems, nodelist.lines.get('') ?? 0);
  reportWithoutAddress(nodes, local, problems);
  if (local === undefined || local.links.length === 0) return undefined;
  // With --node the file may be that of another host.
  if (input.strict && input.node === undefined) checkOwnAddress(local, input.host, problems);
  return local;
}

function checkedTiming(totem: Interpreted, nodes: number, problems: Problems): TotemTiming {
  const read = (name: string): number | undefined => {
    const found = totem.value[name];
    // What the schema has refused is not judged again.
    return typeof found === 'number' && found >= 0 ? found : undefined;
  };
  const timing = deriveTiming(read, nodes);
  for (const { name, message } of checkTiming(timing, (key) => (read(key) ?? 0) !== 0)) {
    problems.error(
      'COTERIE_E_CONFIG_TIMER',
      totem.lines.get(`/${name}`) ?? totem.lines.get('') ?? 0,
      message,
    );
  }
  return timing;
}

function systemSettings(system: Interpreted, problems: Problems): SystemSettings {
  return { stateDir: system.value.state_dir as string | undefined, nice: niceValue(system, problems) };
}

/** What corosync writes back into the nodelist. */
function addNodeKeys(
  keys: Map<string, DatabaseValue>,
  nodes: readonly ListedNode[],
  local: ListedNode,
): void {
  for (const { node, position } of nodes.filter(({ links }) => links.length > 0))
    keys.set(`nodelist.node.${position}.nodeid`, value.u32(node.nodeId));
  keys.set('nodelist.local_node_pos', value.u32(local.position));
  for (const { link, address } of local.links)
    keys.set(`totem.interface.${link}.bindnetaddr`, value.string(address));
}

/** The effective values under `runtime.config.totem.`, and the multicast group. */
function addTotemKeys(
  keys: Map<string, DatabaseValue>,
  transport: ChosenTransport,
  totem: Interpreted,
  settings: TotemTransportSettings,
  timing: TotemTiming,
): void {
  const { interface: link, ipDscp = 0 } = settings;
  if (transport.multicast) {
    if (link.mcastaddr !== undefined) keys.set('totem.interface.0.mcastaddr', value.string(link.mcastaddr));
    keys.set('totem.interface.0.mcastport', value.u16(link.mcastport));
  }
  if (keys.has('totem.ip_dscp')) keys.set('totem.ip_dscp', value.u8(ipDscp));
  const cipher = ownCipher(transport, totem.value as TotemSection);
  if (cipher !== undefined) keys.set('runtime.config.transport.cipher', value.string(cipher));
  if (transport.protocol) keys.set('runtime.config.transport.protocol', value.string(transport.protocol));
  const runtime = runtimeKeys(timing, totem.value, settings, (configured) => keys.get(configured));
  for (const [key, held] of runtime) keys.set(key, held);
}
