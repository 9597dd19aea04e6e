import { processKey, type ProcessSection } from './configured.js';

interface Rename {
  readonly predecessors: Set<ProcessSection>;
  readonly successors: (() => void)[];
}

/** Makes an added program wait for the removed ones that have the same process. */
export class Renames {
  private readonly byProcess = new Map<string, Rename>();

  removed(section: ProcessSection, ended: Promise<void>): void {
    const key = processKey(section);
    const rename: Rename = this.byProcess.get(key) ?? { predecessors: new Set(), successors: [] };
    this.byProcess.set(key, rename);
    rename.predecessors.add(section);
    void ended.then(() => {
      rename.predecessors.delete(section);
      if (rename.predecessors.size > 0) return;
      this.byProcess.delete(key);
      for (const resume of rename.successors) resume();
    });
  }

  /** Returns a live view of the predecessors that have yet to end, and calls `resume` after the last one. */
  added(section: ProcessSection, resume: () => void): Iterable<ProcessSection> {
    const rename = this.byProcess.get(processKey(section));
    rename?.successors.push(resume);
    return rename?.predecessors ?? [];
  }
}
