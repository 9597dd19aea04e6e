import assert from 'node:assert/strict';
import type { EngineDefinition } from '@coterie/sdk/define';
import type { SimulatedNode } from '../simulation/node.js';

/** The problems that say that data or work has no code any more, or that rows do not fit the code. */
const PROBLEMS = ['undeclared', 'stranded', 'stuck', 'unfit'];

/** What an engine's `dump` has of a table. */
export interface CatalogTable {
  readonly name: string;
  readonly indexes: readonly { readonly fields: readonly string[] }[];
}

/** @throws AssertionError for a change with which a node cannot join the earlier ones */
export function assertCompatible(earlier: EngineDefinition, next: EngineDefinition): void {
  for (const key of ['name', 'service'] as const)
    assert.ok(
      earlier[key] === next[key],
      `"${key}" has changed, so this is another engine, without the data`,
    );
  assert.ok(
    next.durable || !earlier.durable,
    '"durable" has become false, so a node with stored data suspends the engine',
  );
  assert.ok(
    next.wire.min <= earlier.wire.max,
    '"version" has changed, so the two releases cannot work in one ring',
  );
}

export function problemOf(node: SimulatedNode, { name }: EngineDefinition, kind: string): string | undefined {
  return node.executive.database.get(`runtime.problem.${name}.${kind}`)?.value as string | undefined;
}

export function tablesOf(node: SimulatedNode, { engine }: EngineDefinition): readonly CatalogTable[] {
  const { catalog } = (
    node.engine(engine) as unknown as { dump(): { catalog?: { tables: CatalogTable[] } } }
  ).dump();
  return catalog?.tables ?? [];
}

/**
 * Checks a cluster in which all nodes have the new code.
 * @param before the tables of the earlier code
 * @throws AssertionError if that code has left rows or work that the new one misses
 */
export function assertNothingLeft(
  node: SimulatedNode,
  definition: EngineDefinition,
  before: readonly CatalogTable[],
): void {
  for (const kind of PROBLEMS) {
    const problem = problemOf(node, definition, kind);
    assert.ok(problem === undefined, `after the rollout: ${problem}`);
  }
  const state = node.engine(definition.engine).state as Record<string, Map<unknown, unknown> | undefined>;
  const fieldsOf = (table?: CatalogTable): string[] => table?.indexes.flatMap(({ fields }) => fields) ?? [];
  for (const table of tablesOf(node, definition)) {
    const was = fieldsOf(before.find(({ name }) => name === table.name));
    const is = fieldsOf(table);
    const rows = Array.from(state[table.name]?.values() ?? [], (row) => Object(row) as object);
    const hasOnly = (one: string, other: string): boolean =>
      rows.some((row) => one in row && !(other in row));
    for (const old of was.filter((field) => !is.includes(field))) {
      const renamed = is.find((field) => !was.includes(field) && hasOnly(old, field) && hasOnly(field, old));
      assert.ok(
        renamed === undefined,
        `rows of ${table.name} have ${old} in place of ${renamed}, so its index misses them: add a migration`,
      );
    }
  }
}
