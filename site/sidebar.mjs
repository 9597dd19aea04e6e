import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { root } from '../scripts/build/ready.mjs';
import { documentsIn, pageOf } from './pages.mjs';

/** @import { DefaultTheme } from 'vitepress' */

/** A longer part opens only on its own pages. */
const MAX_OPEN_ENTRIES = 12;

/**
 * Follows docs/README.md: each heading begins a part, and a subheading or a line such as "For operators:" a group in it.
 *
 * @returns {DefaultTheme.SidebarItem[]}
 */
export function sidebar() {
  const [, ...parts] = readFileSync(join(root, 'docs/README.md'), 'utf8').split(/^## /m);
  return parts.map((part) => {
    const [ungrouped, ...groups] = part.split(/^(?:### |(?=\w.*:$))/m);
    return {
      text: titleOf(part),
      collapsed: entries(part).length > MAX_OPEN_ENTRIES,
      items: [
        ...entries(ungrouped),
        ...groups.map((group) => ({ text: titleOf(group), collapsed: true, items: entries(group) })),
      ],
    };
  });
}

/** @param {string} section */
function titleOf(section) {
  return section.split(/:?\n/)[0];
}

/**
 * The further links of a list item, or the pages of a linked folder, go below its first link.
 *
 * @param {string} section
 * @returns {DefaultTheme.SidebarItem[]}
 */
function entries(section) {
  return (section.match(/^- \[.*(\n .*)*/gm) ?? []).map((line) => {
    const [first, ...further] = Array.from(line.matchAll(/\[([^\]]+)\]\(([^)#]+)\)/g), ([, text, path]) => ({
      text,
      path: join('docs', path),
    }));
    const inside = documentsIn(first.path).map((path) => ({ text: basename(path, '.md'), path }));
    const items = [...further, ...inside].map(entry);
    return { ...entry(first), ...(items.length > 0 && { collapsed: true, items }) };
  });
}

/** @param {{ text: string, path: string }} link */
function entry({ text, path }) {
  return { text: text.replaceAll('`', ''), link: `/${pageOf(path)}` };
}
