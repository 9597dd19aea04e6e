import { boundedString, list, message, slot, struct, u16, u32, u64, u8 } from '@coterie/sdk';

/** The number of the service. */
export const SERVICE = 65;

/** Each response has the id of its request. */
export const SamRequest = {
  register: 0,
  report: 1,
  list: 2,
  stop: 3,
  start: 4,
  restart: 5,
  move: 6,
  lease: 7,
  details: 8,
  outdated: 9,
} as const;

/** How a client connects to the service. */
export const SAM = { service: SERVICE, requests: SamRequest, plugin: '@coterie/engine-sam' };

export const SamEvent = { quorum: 0, stop: 1 } as const;

/** The maximum sizes of the texts in messages. */
export const NAME_ROOM = 64;
export const REASON_ROOM = 200;
/** The lines of output that are shown with a failure, and their maximum size. */
export const OUTPUT_LINES = 5;
export const OUTPUT_ROOM = OUTPUT_LINES * (REASON_ROOM + 1);

const Id = boundedString(slot(u16), 255);
export const Name = boundedString(slot(u16), NAME_ROOM);
const Reason = boundedString(slot(u16), REASON_ROOM);

export const recoveries = ['quit', 'restart'] as const;
export const states = ['stopped', 'running', 'waiting for quorum', 'failed'] as const;

/** This process supervises a program. The response is {@link Quorum}. */
export const Register = message({
  /** The process id of the supervisor, which the front-end may not know. */
  pid: u32,
  /** An index of {@link recoveries}. */
  recovery: u8,
  /** The heartbeat timeout in milliseconds. */
  interval: u32,
  name: Name,
});

/** The current state of the program. After a report with `over`, the connection does not supervise anything. */
export const Report = message({
  /** An index of {@link states}. */
  state: u8,
  over: u8,
  /** Whether the program has sent a heartbeat since the last report. */
  heard: u8,
  pid: u32,
  instance: u32,
  restarts: u32,
  reason: Reason,
});

export const Quorum = message({ quorate: u8 });
export const Program = message({ id: Id });

/** Whether the files on disk describe another process than the configuration in force, or have errors. */
export const Outdated = message({ outdated: u8 });

/** `to` is a node id, or 0 for the next standby. */
export const MoveProgram = message({ to: u32, id: Id });
/** For how many milliseconds from the request the verdict on quorum is valid. */
export const LeaseGrant = message({ duration: u32 });

/** What {@link Programs} has no fields for. 0 and '' stand for no value. */
export const Details = message({
  count: slot(u32),
  programs: list(struct({ id: Id, node: u32, lastOutput: boundedString(slot(u16), OUTPUT_ROOM) }), 'count'),
});

export const Programs = message({
  count: slot(u32),
  programs: list(
    struct({
      id: Id,
      state: Name,
      recovery: Name,
      supervisor: Name,
      name: Name,
      reason: Reason,
      pollPeriod: u64,
      lastUpdated: u64,
      pid: u32,
      instance: u32,
      restarts: u32,
    }),
    'count',
  ),
});

/** Returns the longest prefix of a text that fits into this many bytes. */
export function clip(text: string, room: number): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= room) return text;
  // Cuts between characters. In UTF-8, the bytes after the first one of a character are 10xxxxxx.
  let end = room;
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return bytes.subarray(0, end).toString();
}
