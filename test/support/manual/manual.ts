import { join } from 'node:path';
import MarkdownIt from 'markdown-it';
import { text } from '../sources.js';

export interface Listing {
  readonly page: string;
  readonly language: string;
  readonly code: string;
  /** The file that its first line names. */
  readonly file: string | undefined;
}

/** The pages of each part of the manual, as its index lists them. */
export const parts: ReadonlyMap<string, readonly string[]> = new Map(
  text('docs/README.md')
    .split(/^## /m)
    .slice(1)
    .map((part) => [
      part.split('\n')[0]!,
      Array.from(part.matchAll(/\]\((.+?)\)/g), ([, link]) => join('docs', link!)),
    ]),
);

/** The pages that teach: those before the reference. */
export const guide: readonly string[] = [...parts.values()].slice(0, 4).flat();

/** The code blocks of the guide and the README, in reading order. */
export const listings: readonly Listing[] = ['README.md', ...guide].flatMap(listingsOf);

export function listingsOf(page: string): Listing[] {
  return new MarkdownIt()
    .parse(text(page), {})
    .filter(({ type }) => type === 'fence' || type === 'code_block')
    .map(({ info, content }) => ({
      page,
      language: info,
      code: content,
      file: /^\/\/ (\S+)\n/.exec(content)?.[1],
    }));
}
