import { socketTransports, type SocketTransportName } from '@coterie/testkit';

/**
 * Returns the name with which you can replay a schedule. This is the schedule's seed or systematic name, prefixed with
 * the name of the transport if one is given, as in `knet-42`.
 */
export function scheduleName(what: string | number, transport: SocketTransportName | undefined): string {
  return transport === undefined ? `${what}` : `${transport}-${what}`;
}

/** Splits a schedule's name into its transport prefix, if any, and the rest. */
export function parseScheduleName(name: string): {
  readonly transport: SocketTransportName | undefined;
  readonly rest: string;
} {
  const names = Object.keys(socketTransports) as SocketTransportName[];
  const transport = names.find((each) => name.startsWith(`${each}-`));
  return { transport, rest: transport === undefined ? name : name.slice(transport.length + 1) };
}
