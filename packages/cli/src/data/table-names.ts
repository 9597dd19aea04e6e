import type { EngineAdmin, TableDescription } from '@coterie/sdk/define';

/** Finds a table by its name in the code, or else by its stored name. */
export async function describedTable(
  admin: EngineAdmin,
  table: string,
): Promise<TableDescription | undefined> {
  const { tables } = await admin.schema();
  return tables.findLast(({ name }) => name === table) ?? tables.find(({ storedAs }) => storedAs === table);
}

/** How the lines of an export name their table. The stored name survives a renaming, and backups know no other one. */
export function exportedName(engine: string, storedAs: string): string {
  return `${engine}.${storedAs}`;
}
