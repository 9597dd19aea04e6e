import type { DoctorCheck, Examined, Finding } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { rdmaDevices, type Device, type DevicePort } from '../devices.js';
import { plain } from '../opening.js';

type RdmaPort = Pick<DevicePort, 'port' | 'state' | 'linkLayer' | 'activeMtu'> & {
  readonly gids: readonly { readonly gid: string }[];
};

/** The part of a device's description that the checks use. */
export type RdmaDevice = Pick<Device, 'name'> & { readonly ports: readonly RdmaPort[] };

/**
 * Returns an area for each port of a device, whose name describes the port, and one with the problems of `transport:
 * iba`.
 */
export const check: DoctorCheck = ({ configuration }) => {
  if (configuration?.transport !== 'iba') return [];
  // With auto, the daemon takes the MTU of the port.
  const { address, netmtu = 0 } = configuration;
  try {
    return examineDevices(rdmaDevices(), { address, netmtu });
  } catch (error) {
    if (!(error instanceof CoterieError)) throw error;
    const what = `${error.message} [${error.code}]`;
    const hint =
      'Install the RDMA libraries. On Debian: apt-get install librdmacm1 libibverbs1 ibverbs-providers rdma-core';
    return [{ area: 'RDMA', findings: [{ severity: 'error', what, hint }] }];
  }
};

export function examineDevices(
  devices: readonly RdmaDevice[],
  { address, netmtu }: { readonly address: string; readonly netmtu: number },
): Examined[] {
  const ports = devices.flatMap(({ name, ports }) => ports.map((port) => ({ name, ...port })));
  const areas = ports.map(({ name, port, state, linkLayer, activeMtu, gids }) => ({
    area: `RDMA device ${name} port ${port}: ${linkLayer}, ${state}, MTU ${activeMtu}, ${gids.map(({ gid }) => plain(gid)).join(' ') || 'no GID'}`,
    findings: [],
  }));
  return [...areas, { area: 'RDMA', findings: findingsOf(ports, address, netmtu) }];
}

type Port = { readonly name: string } & RdmaPort;

function findingsOf(ports: readonly Port[], address: string, netmtu: number): Finding[] {
  const error = (what: string, hint: string): Finding[] => [{ severity: 'error', what, hint }];
  if (ports.length === 0)
    return error(
      'This machine has no RDMA device.',
      'Check "rdma link". docs/reference/infiniband.md explains how to set up a device.',
    );
  const own = ports.find(({ gids }) => gids.some(({ gid }) => plain(gid) === address));
  // On InfiniBand, GIDs do not contain the IP addresses.
  if (own === undefined && ports.every(({ linkLayer }) => linkLayer === 'Ethernet')) {
    return error(
      `No RDMA device has a GID for ${address}, the address of this node.`,
      'Assign the address to the interface of a device (see "rdma link"), or use another ring0_addr.',
    );
  }
  if (own === undefined) return [];
  const place = `${own.name} port ${own.port}`;
  if (own.state !== 'active')
    return error(
      `${place}, which has ${address}, is ${own.state}.`,
      'Check the cable, and the port with "rdma link".',
    );
  if (netmtu <= own.activeMtu) return [];
  return error(
    `totem.netmtu is ${netmtu}, but ${place} has an MTU of only ${own.activeMtu} bytes: the daemon will not start.`,
    `Set "netmtu: ${own.activeMtu}" or "netmtu: auto" in the totem section on every node.`,
  );
}
