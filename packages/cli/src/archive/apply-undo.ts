import { CoterieError } from '@coterie/sdk';
import type { EngineAdmin } from '@coterie/sdk/define';
import { isTooLarge } from '../data/table-import.js';

export type UndoPlan = Awaited<ReturnType<EngineAdmin['planUndo']>>;
export type Unit = UndoPlan['units'][number];

/** A transaction of this size holds the ring for some milliseconds. */
const BATCH_CHARS = 60_000;
/** A larger unit is not worth trying in one transaction. */
const MAX_UNIT_CHARS = 900_000;
/** For the digest of the expected row, and the id of the call. */
const OVERHEAD_CHARS = 70;

/** Applies the units of a plan in few transactions. It applies each unit as a whole or not at all. */
export class UndoRun {
  /** The units that are applied. */
  readonly done: Unit[] = [];
  /** The number of rows and timers that the node has confirmed, including those of a unit that is underway. */
  written = 0;

  /** @param id the id of this undo in the history */
  constructor(
    private readonly admin: Pick<EngineAdmin, 'undo'>,
    private readonly id: string,
    private readonly progressed: (written: number) => void,
  ) {}

  /** Returns the node's reason for each unit that it has refused. */
  async apply(units: readonly Unit[]): Promise<Map<Unit, string>> {
    for (let open = units; ;) {
      const refused = new Map<Unit, string>();
      for (const batch of packed(open, BATCH_CHARS, charsOf)) await this.applyBatch(batch, refused);
      // A later unit may have freed a unique value that an earlier one needs.
      if (refused.size === 0 || refused.size === open.length) return refused;
      open = [...refused.keys()];
    }
  }

  private async applyBatch(units: readonly Unit[], refused: Map<Unit, string>): Promise<void> {
    try {
      await (units.length === 1 ? this.applyUnit(units[0]!) : this.send(units.flat()));
      for (const unit of units) this.done.push(unit);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      if (units.length === 1) return void refused.set(units[0]!, (error as Error).message);
      for (const half of halves(units)) await this.applyBatch(half, refused);
    }
  }

  /** If a unit needs several transactions and the node refuses a later one, this takes the earlier ones back. */
  private async applyUnit(unit: Unit): Promise<void> {
    const applied: Unit[] = [];
    const open: Unit[] = packed(unit, charsOf(unit) > MAX_UNIT_CHARS ? BATCH_CHARS : Infinity, (each) =>
      charsOf([each]),
    );
    for (let part; (part = open.shift()) !== undefined;)
      try {
        await this.send(part);
        applied.push(part);
      } catch (error) {
        if (isTooLarge(error) && part.length > 1) {
          open.unshift(...halves(part));
          continue;
        }
        if (isRefusal(error))
          for (const earlier of applied.reverse()) await this.takeBack(earlier, error as Error);
        throw error;
      }
  }

  private async takeBack(part: Unit, reason: Error): Promise<void> {
    try {
      await this.admin.undo(
        part.map(({ id, was, is, isByField }) => ({ id, was: is, is: was, undoes: this.id, isByField })),
      );
      this.written -= part.length;
    } catch (error) {
      if (isTooLarge(error) && part.length > 1) {
        for (const half of halves(part).reverse()) await this.takeBack(half, reason);
        return;
      }
      if (!isRefusal(error)) throw error;
      const message = `a call is only partly undone. The rest was refused (${reason.message}), and so was its return (${(error as Error).message})`;
      throw new CoterieError('COTERIE_E_USAGE', message);
    }
  }

  private async send(part: Unit): Promise<void> {
    await this.admin.undo(part);
    this.progressed((this.written += part.length));
  }
}

/** Whether the node has refused these rows, so that it may still take others. */
function isRefusal(error: unknown): boolean {
  const { code, message } = error as CoterieError;
  // This refusal concerns the user and not the rows.
  if (/only root and the user of the node/.test(message)) return false;
  return code === 'COTERIE_E_CALL_INVALID' || code === 'COTERIE_E_CALL_FAILED' || isTooLarge(error);
}

function charsOf(unit: Unit): number {
  return unit.reduce((sum, { id, is = '' }) => sum + id.length + is.length + OVERHEAD_CHARS, 0);
}

function halves<T>(items: readonly T[]): T[][] {
  return [items.slice(0, items.length >> 1), items.slice(items.length >> 1)];
}

/** An item that is larger than `most` is alone in its pack. */
function packed<T>(items: readonly T[], most: number, sizeOf: (item: T) => number): T[][] {
  const packs: T[][] = [];
  let size = 0;
  for (const item of items) {
    const own = sizeOf(item);
    if (packs.length === 0 || size + own > most) {
      packs.push([]);
      size = 0;
    }
    packs.at(-1)!.push(item);
    size += own;
  }
  return packs;
}
