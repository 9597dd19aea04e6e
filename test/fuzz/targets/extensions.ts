import {
  DirectAck,
  Flag,
  Notice,
  encodeDirectAck,
  encodeGapReport,
  encodeNotice,
  encodePing,
  encodeTimedNotice,
} from '@coterie/totem/internal';

function encoded(encode: (view: DataView) => number): Uint8Array {
  const bytes = new Uint8Array(256);
  return bytes.slice(0, encode(new DataView(bytes.buffer)));
}

/** Packets that only Coterie sends, so that no recording of corosync has them. */
export const extensions: readonly Uint8Array[] = [1, 2, 3].flatMap((from) => {
  const head = { nodeId: from, systemFrom: from, representative: 1, ringSequence: 4 };
  const ack = Object.assign(new DirectAck(), head, { delivered: 3, service: 64, position: 9 });
  const flags = Flag.suspected | Flag.quarantined | Flag.awaited;
  const accusations = [from, 1 + (from % 3)].map((node) => ({ node, flags, missedPercent: 75, outages: 3 }));
  const ping = { incarnation: 1, round: 7, ringSequence: 4, isExempt: from === 3, lacksVote: from === 2 };
  return [
    encoded((view) => encodeNotice(Notice.disk, from, view, 0)),
    encoded((view) => encodeNotice(Notice.keepalive, from, view, 0)),
    encoded((view) => encodePing(Notice.ping, from, { ...ping, accusations }, view, 0)),
    encoded((view) => encodePing(Notice.pong, from, { ...ping, accusations: [] }, view, 0)),
    ...[Notice.renewal, Notice.grant].map((notice) =>
      encoded((view) => encodeTimedNotice(notice, from, { askedAt: 1029, milliseconds: 480 }, view, 0)),
    ),
    encoded((view) =>
      encodeTimedNotice(Notice.reservation, from, { sequence: 1029, milliseconds: 480 }, view, 0),
    ),
    encoded((view) => encodeDirectAck(ack, view, 0)),
    encoded((view) => encodeGapReport(head, { stable: 2, has: true }, view, 0)),
  ];
});
