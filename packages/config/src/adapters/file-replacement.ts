import { open, readFile, realpath, rename, rm, stat } from 'node:fs/promises';
import type { Stats } from 'node:fs';
import { dirname } from 'node:path';

/** Replaces a file in two steps, of which only the first needs disk space. After a crash the file is whole, old or new. */
export class FileReplacement {
  private staged: { readonly file: string; readonly text: string; readonly old: Buffer } | undefined;

  /** @param suffix of the temporary files; daemons that share the file need different ones */
  constructor(
    readonly path: string,
    private readonly suffix: string,
  ) {}

  async stage(text: string): Promise<void> {
    // A symbolic link stays one.
    const file = await realpath(this.path);
    const [old, status] = await Promise.all([readFile(file), stat(file)]);
    if (this.staged?.text === text && this.staged.old.equals(old)) return;
    this.staged = { file, text, old };
    try {
      await writeLike(status, `${file}${this.suffix}`, text);
      await writeLike(status, `${file}.previous${this.suffix}`, old);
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

  async install(text: string): Promise<void> {
    try {
      await this.stage(text);
      const { staged } = this;
      // Another daemon with the same file may have been faster. Its copy of the old file must stay.
      if (staged === undefined || staged.old.equals(Buffer.from(text))) return;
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
async function writeLike({ uid, gid, mode }: Stats, path: string, content: string | Buffer): Promise<void> {
  await rm(path, { force: true });
  const file = await open(path, 'wx', 0o600);
  try {
    await file.writeFile(content);
    // Only root can give a file away.
    await file.chown(uid, gid).catch(() => file.chown(-1, gid).catch(() => undefined));
    await file.chmod(mode & 0o777);
    await file.sync();
  } finally {
    await file.close();
  }
}
