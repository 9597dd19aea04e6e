/** Parts of the pages of this project, which are in Markdown, for the manual. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import MarkdownIt from 'markdown-it';
import { entry, literal, paragraph } from './roff.mjs';

const root = join(import.meta.dirname, '..', '..');

/**
 * The text below a heading of a page, up to the next heading.
 *
 * @param count of its paragraphs, lists, tables and pieces of code, if not all are for the manual
 * @throws Error if the page has no such heading
 */
export function below(page, heading, count = Infinity) {
  const all = blocks(page);
  const isHeading = ([{ type }]) => type === 'heading_open';
  const at = all.findIndex((block) => isHeading(block) && block[1].content === heading);
  if (at < 0) throw new Error(`${page} has no heading "${heading}"`);
  const next = all.findIndex((block, index) => index > at && isHeading(block));
  return all
    .slice(at + 1, next < 0 ? undefined : next)
    .slice(0, count)
    .map(toRoff)
    .join('');
}

/** The entries of the table whose first column has this head. @throws Error if the page has no such table */
export function table(page, head) {
  const found = blocks(page).find((block) => block[0].type === 'table_open' && texts(block)[0] === head);
  if (found === undefined) throw new Error(`${page} has no table "${head}"`);
  return toRoff(found);
}

/** The tokens of each top-level block of a page, without HTML. */
function blocks(page) {
  const tokens = new MarkdownIt({ html: true }).parse(readFileSync(join(root, page), 'utf8'), {});
  return split(tokens, ({ level, nesting }) => level === 0 && nesting >= 0).filter(
    ([{ type }]) => type !== 'html_block',
  );
}

/** Divides tokens into runs, each from a token that `begins` one. */
function split(tokens, begins) {
  const runs = [];
  for (const token of tokens) {
    if (begins(token)) runs.push([]);
    runs.at(-1)?.push(token);
  }
  return runs;
}

function toRoff(block) {
  const [{ type, content }] = block;
  if (type === 'fence') return literal(content.trimEnd());
  if (type === 'table_open') return tableToRoff(block);
  const bullet = type.endsWith('list_open') ? '- ' : '';
  return texts(block)
    .filter((text) => text !== '')
    .map((text) => paragraph(bullet + text))
    .join('');
}

/** The first column is the term. The text of further columns comes after their heads. */
function tableToRoff(block) {
  const [head, ...rows] = split(block, ({ type }) => type === 'tr_open').map(texts);
  return rows
    .map(([term, ...rest]) =>
      entry(
        term.replaceAll('`', ''),
        rest.map((cell, index) => (index === 0 ? '' : `${head[index + 1]}: `) + sentence(cell)).join(' '),
      ),
    )
    .join('');
}

function sentence(text) {
  return /[.?!]$/.test(text) ? text : `${text}.`;
}

/** The text of each paragraph or cell, without links, pictures and emphasis. Code stays in backticks. */
function texts(tokens) {
  const plain = ({ type, content }) => {
    if (type === 'code_inline') return `\`${content}\``;
    if (type === 'softbreak') return ' ';
    return type === 'text' || type === 'html_inline' ? content : '';
  };
  return tokens.filter(({ type }) => type === 'inline').map(({ children }) => children.map(plain).join(''));
}
