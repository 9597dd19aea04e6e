import type { TotemTransportSettings } from '@coterie/contract';
import { automaticGroup, isGroup } from '@coterie/contract/transport';
import { parseAddress } from './address.js';
import type { NodeSettings } from './configuration.js';
import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';
import { linkPort, linkSection, type TotemSection } from './totem-section.js';

/** The settings of link 0. Without a known `family`, the transport derives it. */
export function linkInterface(
  section: TotemSection,
  local: NodeSettings,
  family: 4 | 6 | undefined,
): TotemTransportSettings['interface'] {
  const link = linkSection(section, 0);
  const broadcast = link.broadcast === 'yes';
  const name = section.cluster_name;
  const mcastaddr = link.mcastaddr ?? (name && family ? automaticGroup(name, family) : undefined);
  return {
    bindnetaddr: local.address,
    mcastaddr: broadcast ? '255.255.255.255' : mcastaddr,
    mcastport: linkPort(section, 0),
    broadcast,
    ttl: link.ttl ?? 1,
  };
}

/** Checks the multicast group for errors that totem_config_validate refuses. */
export function checkGroup(
  totem: Interpreted,
  transport: string,
  local: NodeSettings,
  family: 4 | 6 | undefined,
  problems: Problems,
): void {
  const section = totem.value as TotemSection;
  const { broadcast, mcastaddr: configured } = linkSection(section, 0);
  if (broadcast === 'yes') return;
  const line = totem.lines.get('/interface/0/mcastaddr') ?? totem.lines.get('') ?? 0;
  if (configured === undefined) {
    if ((section.cluster_name ?? '') !== '') return;
    problems.error(
      'COTERIE_E_CONFIG_MISSING',
      line,
      `transport ${transport} needs totem.interface.mcastaddr, or totem.cluster_name to derive it from.`,
    );
    return;
  }
  const group = parseAddress(configured);
  if (group === undefined || !isGroup(group.text, group.family)) {
    problems.error('COTERIE_E_CONFIG_ADDRESS', line, `${shown(configured)} is not a multicast address.`);
  } else if (group.family !== (family ?? group.family)) {
    problems.error(
      'COTERIE_E_CONFIG_ADDRESS',
      line,
      `mcastaddr ${configured} and the address of this node, ${local.address}, are of different IP families.`,
    );
  }
}
