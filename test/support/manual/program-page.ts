import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../index.js';

/** Returns the manual's programs in one language, by their file names. */
export function programsIn(language: 'ts' | 'js' | 'c'): ReadonlyMap<string, string> {
  if (language === 'c') return filesIn('examples/c/src', /\.c$/);
  const pages = [...filesIn('docs/reference', /^(programs\.|engine-)/).values()].join('\n');
  const blocks = pages.matchAll(/^```(ts|js)\n\/\/ (\S+).*\n[^]*?^```$/gm);
  const wanted = Array.from(blocks).filter(([, of]) => of === language);
  return new Map(wanted.map(([block, of, name]) => [name!, block.slice(of!.length + 4, -3)]));
}

/** The commands with which the manual compiles its C programs. */
export function compilerCalls(): readonly string[] {
  return readFileSync(join(ROOT, 'docs/reference/c.md'), 'utf8').match(/^cc .*$/gm) ?? [];
}

function filesIn(folder: string, pattern: RegExp): ReadonlyMap<string, string> {
  const names = readdirSync(join(ROOT, folder)).filter((name) => pattern.test(name));
  return new Map(names.map((name) => [name, readFileSync(join(ROOT, folder, name), 'utf8')]));
}
