import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../index.js';

/** Returns the files of one language on its pages, by the names in their first lines. */
export function programsIn(language: 'ts' | 'js' | 'c'): ReadonlyMap<string, string> {
  const blocks = page(language).matchAll(/^```(ts|js|c)\n(?:\/\/|\/\*) (\S+).*\n[^]*?^```$/gm);
  const wanted = Array.from(blocks).filter(([, of]) => of === language);
  return new Map(wanted.map(([block, of, name]) => [name!, block.slice(of!.length + 4, -3)]));
}

/** The commands of the page that compile its C programs. */
export function compilerCalls(): readonly string[] {
  return page('c').match(/^cc .*$/gm) ?? [];
}

function page(language: string): string {
  const folder = join(ROOT, 'docs/reference');
  const names =
    language === 'c' ? ['c.md'] : readdirSync(folder).filter((name) => /^(programs\.|engine-)/.test(name));
  return names.map((name) => readFileSync(join(folder, name), 'utf8')).join('\n');
}
