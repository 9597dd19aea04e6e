/**
 * The site has the documents that the package ships, which link only each other. As on GitHub, each source file and each
 * folder has a page too.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { shippedDocuments } from '../scripts/build/documents.mjs';
import { root } from '../scripts/build/ready.mjs';
import { drawDiagrams } from './diagrams.mjs';

export const PAGES = join(root, 'site/build');

const FRONT_MATTER = '---\nsearch: false\naside: false\nnext: false\n---\n\n';
const IMAGE = /\.(png|svg)$/;

const documents = shippedDocuments();
const folders = new Set(documents.map(dirname));

/** @param {string} path a file or a folder of the repository @returns {string} its file in {@link PAGES} */
export function pageOf(path) {
  if (folders.has(path)) return join(path, 'index.md');
  if (basename(path) === 'README.md') return pageOf(dirname(path));
  if (path.endsWith('.md') || IMAGE.test(path)) return path;
  // VitePress would take a link to NAME.txt or NAME.html for a download.
  return join(dirname(path), `${basename(path).replaceAll('.', '-')}.md`);
}

/** @param {string} path @returns {string[]} the documents in it, if it is a folder */
export function documentsIn(path) {
  const key = (document) => document.replace(/\.md$/, '');
  return documents.filter((each) => dirname(each) === path).sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

export async function writePages() {
  rmSync(PAGES, { recursive: true, force: true });
  for (const folder of folders) {
    mkdirSync(join(PAGES, folder), { recursive: true });
    const links = documentsIn(folder).map((path) => `- [${basename(path, '.md')}](${basename(path)})\n`);
    // A README overwrites this.
    writeFileSync(join(PAGES, pageOf(folder)), `${FRONT_MATTER}# ${folder}\n\n${links.join('')}`);
  }
  for (const path of documents) {
    const content = readFileSync(join(root, path));
    const toPage = path.endsWith('.md') ? drawDiagrams : listing;
    writeFileSync(join(PAGES, pageOf(path)), IMAGE.test(path) ? content : await toPage(path, `${content}`));
  }
}

/** @param {string} path @param {string} text */
function listing(path, text) {
  return `${FRONT_MATTER}# ${path}\n\n~~~~${extname(path).slice(1)}\n${text.trimEnd()}\n~~~~\n`;
}
