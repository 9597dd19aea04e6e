import { open, readFile, realpath, rename, rm, stat } from 'node:fs/promises';
import type { Stats } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Replaces a file in two steps, of which only the first needs disk space. After a crash the file is whole, old or new.
 */
export abstract class FileReplacement {
  private staged: { readonly file: string; readonly content: Buffer; readonly old: Buffer } | undefined;

  /** @param suffix of the temporary files; daemons that share the file need different ones */
  constructor(
    readonly path: string,
    protected readonly suffix: string,
  ) {}

  /** Whether other users must not have access to a file with this content, whatever the mode of the original is. */
  protected abstract isPrivate(content: Buffer): boolean;

  async stage(given: string | Uint8Array): Promise<void> {
    const content = Buffer.from(given);
    // A symbolic link stays one.
    const file = await realpath(this.path);
    const [old, status] = await Promise.all([readFile(file), stat(file)]);
    if (this.staged?.content.equals(content) && this.staged.old.equals(old)) return;
    this.staged = { file, content, old };
    try {
      await writeLike(status, `${file}${this.suffix}`, content, this.isPrivate(content));
      await writeLike(status, `${file}.previous${this.suffix}`, old, this.isPrivate(old));
    } catch (error) {
      await this.discard();
      throw error;
    }
  }

  async discard(): Promise<void> {
    const file = this.staged?.file;
    this.staged = undefined;
    if (file === undefined) return;
    for (const name of [file, `${file}.previous`])
      await rm(`${name}${this.suffix}`, { force: true }).catch(() => undefined);
  }

  async install(content: string | Uint8Array): Promise<void> {
    try {
      await this.stage(content);
      const { staged } = this;
      // Another daemon with the same file may have been faster. Its copy of the old file must stay.
      if (staged === undefined || staged.old.equals(staged.content)) return;
      for (const name of [`${staged.file}.previous`, staged.file])
        await rename(`${name}${this.suffix}`, name);
      const folder = await open(dirname(staged.file), 'r');
      await folder.sync().finally(() => folder.close());
    } finally {
      await this.discard();
    }
  }
}

/** The file may contain the key, so nobody else can read the copy before it has the owner and mode of the original. */
async function writeLike(
  { uid, gid, mode }: Stats,
  path: string,
  content: Buffer,
  isPrivate: boolean,
): Promise<void> {
  await rm(path, { force: true });
  const file = await open(path, 'wx', 0o600);
  try {
    await file.writeFile(content);
    // Only root can give a file away.
    await file.chown(uid, gid).catch(() => file.chown(-1, gid).catch(() => undefined));
    await file.chmod(mode & (isPrivate ? 0o770 : 0o777));
    await file.sync();
  } finally {
    await file.close();
  }
}
