import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';
import { parts } from '@coterie/test-support/manual/manual';
import { files, text } from '@coterie/test-support/sources';
import MarkdownIt from 'markdown-it';

/** Pages whose links are to work here; those of templates are for the projects that they become. */
const pages = files(/\.md$/).filter((path) => !path.startsWith('templates/'));

const markdown = new MarkdownIt();
const parsed = new Map<string, ReturnType<MarkdownIt['parse']>>();

describe('The pages', function () {
  this.timeout(60_000);

  it('have links that lead somewhere, to the heading that they name', () => {
    const broken = pages.flatMap((page) =>
      linksOf(page)
        .filter((link) => !leads(page, link))
        .map((link) => `${page}: ${link}`),
    );
    assert.ok(pages.length > 20);
    assert.deepEqual(broken, []);
  });

  it('link only shipped files if they are shipped themselves', async () => {
    const script = pathToFileURL(join(ROOT, 'scripts/build/documents.mjs')).href;
    const shipped = ((await import(script)) as { shippedDocuments(): string[] }).shippedDocuments();
    const present = new Set([...shipped, ...shipped.map(dirname)]);
    const dead = pages
      .filter((page) => present.has(page))
      .flatMap((page) =>
        linksOf(page)
          .filter((link) => !present.has(join(dirname(page), link.split('#')[0]!)))
          .map((link) => `${page}: ${link}`),
      );
    assert.ok(present.has('docs/start/tutorial.md') && !present.has('docs/tools'));
    assert.deepEqual(dead, []);
  });

  it('are all reached from the README', () => {
    const reached = new Set(['README.md']);
    for (const page of reached)
      for (const link of linksOf(page)) {
        const target = normalize(join(dirname(page), link.split('#')[0]!));
        if (pages.includes(target)) reached.add(target);
      }
    assert.deepEqual(
      pages.filter((page) => /^docs\/(?!api\/)/.test(page) && !reached.has(page)),
      [],
    );
  });
});

describe('The page on the command line', () => {
  it('explains each field of "status --json", and no other', () => {
    const page = text('docs/reference/cli.md');
    let generated = /^- \*\*status\*\*:([^]*?)^- /m.exec(page)![1]!;
    while (generated.includes('(')) generated = generated.replaceAll(/\([^()]*\)/g, '');
    const firstColumn = page.split('### The fields of `status`')[1]!.match(/^\|[^|]+/gm)!;
    const namesIn = (part: string): string[] => part.match(/`\w+`/g)!.sort();
    assert.deepEqual(namesIn(firstColumn.join()), namesIn(generated));
  });
});

describe('The README', () => {
  it('states the limits, and links the manual, the changelog and the licence', () => {
    assert.ok(headings('README.md').includes('limits'));
    for (const target of ['docs/README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'LICENSE'])
      assert.ok(linksOf('README.md').includes(target), target);
  });
});

describe('The manual', function () {
  this.timeout(60_000);

  it('lists every page once, in parts that are ordered by their readers', () => {
    assert.deepEqual(
      [...parts.keys()],
      ['Start', 'Concepts', 'Building services', 'Operating', 'Reference', 'Internals'],
    );
    const isPage = (path: string): boolean => /^docs\/(?!api\/|README).*\.md$/.test(path);
    assert.deepEqual([...parts.values()].flat().filter(isPage).sort(), pages.filter(isPage).sort());
  });

  it('has a folder for each part', () => {
    const folders = [...parts.values()].map((listed) => [
      ...new Set(listed.filter((path) => /^docs\/.*\.md$/.test(path)).map(dirname)),
    ]);
    const names = ['start', 'concepts', 'building', 'operating', 'reference', 'internals'];
    assert.deepEqual(
      folders,
      names.map((name) => [`docs/${name}`]),
    );
  });

  it('has the pages and sections that sources, templates and packaging name', () => {
    const mention = /(?:section "([^"]+)" of )?\b(docs\/[\w/-]+\.md(?:#[\w-]+)?)(?:, "([^"]+)")?/g;
    const mentions = files(/./)
      .filter((path) => !pages.includes(path) && !/\.(node|png|gz)$/.test(path))
      .flatMap((path) =>
        Array.from(text(path).matchAll(mention), ([, before, page, after]) => {
          const heading = before ?? after;
          return { path, link: heading === undefined ? page! : `${page}#${anchor(heading)}` };
        }),
      );
    assert.ok(mentions.some(({ link }) => link.includes('#')));
    assert.deepEqual(
      mentions.filter(({ link }) => !leads('README.md', link)),
      [],
    );
  });
});

/** The targets of links and pictures, without those on other sites. */
function linksOf(page: string): string[] {
  return tokensOf(page)
    .flatMap(({ children }) => children ?? [])
    .flatMap((token) => token.attrGet('href') ?? token.attrGet('src') ?? [])
    .map(decodeURI)
    .filter((link) => !/^https?:/.test(link));
}

function leads(page: string, link: string): boolean {
  const [path, heading] = link.split('#') as [string, string?];
  const target = path === '' ? page : normalize(join(dirname(page), path));
  if (!existsSync(join(ROOT, target))) return false;
  return heading === undefined || headings(target).includes(heading);
}

function headings(page: string): string[] {
  return tokensOf(page)
    .filter((_, at, tokens) => tokens[at - 1]?.type === 'heading_open')
    .map(({ content }) => anchor(content));
}

/** As GitHub makes it. */
function anchor(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_\- ]/gu, '')
    .replaceAll(' ', '-');
}

function tokensOf(page: string): ReturnType<MarkdownIt['parse']> {
  if (!parsed.has(page)) parsed.set(page, markdown.parse(text(page), {}));
  return parsed.get(page)!;
}
