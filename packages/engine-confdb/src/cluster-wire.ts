import { bytes, i32, list, message, safeU64, slot, struct, u16, u32, u8, type Infer } from '@coterie/sdk';
import type { Change } from './change.js';
import { valueFromBytes, valueToBytes } from './value-bytes.js';
import { KeyName } from './wire.js';

/** The function of {@link ChangeMessage}. */
export const CHANGE = 0;

const ChangeKind = { set: 0, delete: 1, adjust: 2, exchange: 3 } as const;

/** Type 0 stands for a missing value. */
export const ChangeMessage = message({
  /** The sequence of the ring in which it was sent. */
  ring: safeU64,
  /** The sender's serial number for this change. */
  number: slot(u32),
  kind: slot(u8),
  step: slot(i32),
  key: KeyName,
  type: slot(u8),
  length: safeU64,
  expectedType: slot(u8),
  expectedLength: safeU64,
  value: bytes('length'),
  expected: bytes('expectedLength'),
});
export type ChangeMessage = Infer<typeof ChangeMessage>;

const Entry = struct({
  type: u8,
  keySize: u8,
  valueSize: u16,
  key: bytes('keySize'),
  value: bytes('valueSize'),
});

/** The whole map with its stamp. */
export const MapState = struct({
  quorateIn: safeU64,
  changes: safeU64,
  count: u32,
  entries: list(Entry, 'count'),
});
export type MapState = Infer<typeof MapState>;

export function encodeChange(change: Change, ring: number, number: number): ChangeMessage {
  const value = 'value' in change ? change.value : undefined;
  const expected = 'expected' in change ? change.expected : undefined;
  return {
    ring,
    number,
    kind: ChangeKind[change.kind],
    key: change.key,
    step: change.kind === 'adjust' ? change.step : 0,
    type: value?.type ?? 0,
    value: valueToBytes(value),
    expectedType: expected?.type ?? 0,
    expected: valueToBytes(expected),
  };
}

/** Returns undefined if a value does not fit its type. */
export function decodeChange(message: ChangeMessage): Change | undefined {
  const { kind, key, step } = message;
  const value = valueFromBytes(message.type, message.value);
  switch (kind) {
    case ChangeKind.set:
      return value && { kind: 'set', key, value };
    case ChangeKind.delete:
      return { kind: 'delete', key };
    case ChangeKind.adjust:
      return { kind: 'adjust', key, step };
    case ChangeKind.exchange: {
      const expected = valueFromBytes(message.expectedType, message.expected);
      if ((message.type !== 0 && !value) || (message.expectedType !== 0 && !expected)) return undefined;
      return { kind: 'exchange', key, expected, value };
    }
    default:
      return undefined;
  }
}
