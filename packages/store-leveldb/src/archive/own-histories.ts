import { attempt, type NodeId, type Storage } from '@coterie/sdk';

/**
 * Remembers in the state folder which history of each engine this node has archived. That tells the archive of a
 * removed engine, which expires, from the archive of a lost cluster, which must not.
 */
export class OwnHistories {
  private readonly file: string;
  private readonly histories: Map<string, string>;
  private isSaved = true;

  constructor(
    private readonly storage: Pick<Storage, 'read' | 'save'>,
    node: NodeId,
  ) {
    this.file = `archive_${node}.json`;
    // Without this file, nothing expires that should have been kept.
    const read = (): object => JSON.parse(Buffer.from(storage.read(this.file) ?? []).toString()) as object;
    this.histories = new Map(Object.entries(attempt(read) ?? {}) as [string, string][]);
  }

  get isEmpty(): boolean {
    return this.histories.size === 0;
  }

  get(engine: string): string | undefined {
    return this.histories.get(engine);
  }

  set(engine: string, history: string | undefined): void {
    if (this.histories.get(engine) === history) return;
    if (history === undefined) this.histories.delete(engine);
    else this.histories.set(engine, history);
    this.isSaved = false;
  }

  /** Writes the file if it is outdated. After a failure, the next call tries again. */
  async save(): Promise<void> {
    if (this.isSaved) return;
    this.isSaved = true;
    const text = JSON.stringify(Object.fromEntries(this.histories));
    await this.storage.save(this.file, Buffer.from(text)).catch(() => (this.isSaved = false));
  }
}
