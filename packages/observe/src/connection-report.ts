import { list, struct, u32 } from '@coterie/sdk';
import type { BrokenConnection } from '@coterie/totem';

/** What a node tells the others about connections that are broken. */
const Report = struct({ count: u32, connections: list(struct({ from: u32, to: u32 }), 'count') });
/** More than a ring has members. */
const MOST = 1024;

export function encodeReport(connections: readonly BrokenConnection[]): Uint8Array {
  const report = { connections: connections.slice(0, MOST) };
  const bytes = new Uint8Array(Report.size(report));
  Report.encode(report, new DataView(bytes.buffer), 0);
  return bytes;
}

/** Undefined if the message is invalid. */
export function decodeReport(
  bytes: DataView,
  offset: number,
  length: number,
): readonly BrokenConnection[] | undefined {
  const report = Report.decode(bytes, offset, length);
  return report.ok && report.value.connections.length <= MOST ? report.value.connections : undefined;
}
