/** An IP address in one spelling, so that equal addresses are equal values. */
export interface IpAddress {
  readonly family: 4 | 6;
  readonly text: string;
  /** The IPv4 address as a u32, most significant byte first. Undefined for IPv6. */
  readonly number: number | undefined;
}

/** Returns undefined if the text is not an IPv4 or IPv6 address, but a host name, for example. */
export function parseAddress(text: string): IpAddress | undefined {
  const number = parseIpv4(text);
  if (number !== undefined) return { family: 4, text, number };
  const groups = parseIpv6(text.replace(/%.*$/, ''));
  return groups && { family: 6, text: groups.join(':'), number: undefined };
}

function parseIpv4(text: string): number | undefined {
  const parts = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(text)?.slice(1);
  if (parts === undefined || parts.some((part) => Number(part) > 255 || /^0\d/.test(part))) return undefined;
  return parts.reduce((sum, part) => sum * 256 + Number(part), 0);
}

/** The eight 16-bit groups, in hexadecimal without leading zeros. */
function parseIpv6(text: string): string[] | undefined {
  const url = `http://[${text}]`;
  if (!/^[\da-f:.]+$/i.test(text) || !URL.canParse(url)) return undefined;
  const halves = new URL(url).hostname.slice(1, -1).split('::');
  const [head = [], tail = []] = halves.map((half) => (half === '' ? [] : half.split(':')));
  return [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail];
}

/** Returns whether the text may be a host name. Digits and dots alone are a mistyped address. */
export function isHostName(text: string): boolean {
  return text.length <= 253 && /^[A-Za-z0-9_][A-Za-z0-9._-]*$/.test(text) && /[A-Za-z]/.test(text);
}

/** An IP address or a host name. */
export function isHost(text: string): boolean {
  return parseAddress(text) !== undefined || isHostName(text);
}

/** A host and a TCP port: `127.0.0.1:9864`. An IPv6 address is in brackets. */
export function isEndpoint(text: string): boolean {
  const [, bracketed, plain = '', port] = /^(?:\[(.+)\]|([^:]+)):([0-9]{1,5})$/.exec(text) ?? [];
  if (Number(port) < 1 || !(Number(port) <= 0xffff)) return false;
  return bracketed === undefined ? isHost(plain) : parseAddress(bracketed)?.family === 6;
}

/** The same spelling for every form of an address or host name, for comparisons. */
export function canonicalAddress(address: string): string {
  return parseAddress(address)?.text ?? address.toLowerCase();
}
