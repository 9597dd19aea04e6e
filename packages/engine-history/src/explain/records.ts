import type { HistoryRecord, RecordKind } from '@coterie/sdk/history';

export function ofKind<K extends RecordKind>(records: readonly HistoryRecord[], kind: K): HistoryRecord<K>[] {
  return records.filter((record) => record.kind === kind) as HistoryRecord<K>[];
}
