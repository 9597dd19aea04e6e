import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { isAbsolute } from 'node:path';
import { nextNodeId, nodesOf, settingsOf, keyfileOf, type ListedNode } from '../../conf-text.js';
import { refusal } from './refusal.js';

/** A machine that wants to be a node. */
export interface Applicant {
  /** Its host name, by which a daemon finds its node in the nodelist. */
  readonly name: string;
  readonly addresses: readonly string[];
}

export const NAME = /^[A-Za-z0-9][\w.-]{0,127}$/;

/** Checks what goes into the configuration of all nodes. */
export function applicantOf({ name, addresses }: Partial<Record<keyof Applicant, unknown>>): Applicant {
  if (typeof name !== 'string' || !NAME.test(name))
    throw refusal('the host name may have only letters, digits, ".", "-" and "_"');
  const list: readonly unknown[] = Array.isArray(addresses) ? addresses : [];
  const valid = list.filter((each): each is string => typeof each === 'string' && isIP(each) !== 0);
  if (list.length < 1 || list.length > 8 || new Set(valid).size < list.length)
    throw refusal('a node needs one to eight different IP addresses');
  return { name, addresses: valid };
}

/** @param addresses empty: the only address of this machine */
export function thisMachine(addresses: readonly string[]): Applicant {
  const own = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const foreign = addresses.find((wanted) => !own.some(({ address }) => address === wanted));
  const usable = own.filter(({ internal, address }) => !internal && !/^(fe80:|169\.254\.)/.test(address));
  const listed = usable.map(({ address }) => address).join(', ') || 'none';
  if (foreign !== undefined)
    throw refusal(`${foreign} is not an address of this machine, which has: ${listed}`);
  if (addresses.length > 0) return applicantOf({ name: hostname(), addresses });
  const ipv4 = usable.filter(({ family }) => family === 'IPv4');
  const [only, other] = ipv4.length > 0 ? ipv4 : usable;
  if (only === undefined || other !== undefined)
    throw refusal(`choose the address for the cluster with --address; this machine has: ${listed}`);
  return applicantOf({ name: hostname(), addresses: [only.address] });
}

/** The entry of a machine in the nodelist: that of its interrupted join, or a new one without a vote. */
export function entryFor(text: string, { name, addresses }: Applicant): ListedNode {
  const nodes = nodesOf(text);
  const earlier = nodes.find((node) => node.name === name && node.addresses.join() === addresses.join());
  if (earlier !== undefined) return earlier;
  const short = (host: string): string => host.split('.')[0]!.toLowerCase();
  for (const node of nodes) {
    const otherwise = `or run "coterie cluster remove ${node.id}" on a member`;
    if (short(node.name) === short(name))
      throw refusal(
        `node ${node.id} has the name ${node.name}: give this machine another host name, ${otherwise}`,
      );
    const taken = addresses.find((address) => node.addresses.includes(address));
    if (taken !== undefined)
      throw refusal(`node ${node.id} has the address ${taken}: use another one, ${otherwise}`);
    if (node.addresses.length !== addresses.length)
      throw refusal(`the cluster has ${node.addresses.length} link(s): give one --address for each`);
  }
  return { id: nextNodeId(text), name, addresses, votes: 0 };
}

/** Refuses a configuration whose quorum does not follow from its nodelist alone. */
export function mustFollowNodelist(text: string): void {
  const settings = settingsOf(text);
  for (const key of [
    'quorum.two_node',
    'quorum.expected_votes',
    'quorum.device.model',
    'quorum.device.votes',
  ])
    if ((settings.get(key) ?? '0') !== '0')
      throw refusal(`${key} depends on the number of nodes: remove it first, with "coterie config apply"`);
  if (nodesOf(text).some(({ id }) => !Number.isInteger(id))) throw refusal('give every node a nodeid first');
}

/** The key file of a cluster that can invite. */
export function keyfileToShare(text: string): string {
  const settings = settingsOf(text);
  const encrypted =
    (settings.get('totem.crypto_cipher') ?? (settings.get('totem.secauth') === 'on' ? 'aes256' : 'none')) !==
    'none';
  if (!encrypted || (settings.has('totem.key') && !settings.has('totem.keyfile')))
    throw refusal(
      'only a cluster that is encrypted with a key file can invite: "coterie cluster create" makes one',
    );
  const keyfile = keyfileOf(text);
  if (!isAbsolute(keyfile))
    throw refusal(`totem.keyfile is ${keyfile}: a new machine needs an absolute path`);
  return keyfile;
}
