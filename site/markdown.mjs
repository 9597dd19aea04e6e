/** Plugins of markdown-it, with which VitePress reads the pages as GitHub does. */
import { dirname, join } from 'node:path';
import { pageOf } from './pages.mjs';

/** @import { MarkdownRenderer } from 'vitepress' */

/** @param {MarkdownRenderer} md */
export function repositoryLinks(md) {
  md.core.ruler.push('repository-links', ({ tokens, env }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      const [, path, hash = ''] = /^([^:#]+?)\/?(#.*)?$/.exec(token.attrGet('href') ?? '') ?? [];
      if (path !== undefined)
        token.attrSet('href', `/${pageOf(join(dirname(env.relativePath), path))}${hash}`);
    }
  });
}

/** Vue would evaluate what stands in double braces. @param {MarkdownRenderer} md */
export function literalBraces({ renderer: { rules } }) {
  for (const name of ['text', 'code_inline']) {
    const render = rules[name];
    rules[name] = (...args) => render?.(...args).replaceAll('{{', '&#123;&#123;') ?? '';
  }
}

/** The search index renders each page again, and highlighting is the slowest part of that. @param {MarkdownRenderer} md */
export function cachedHighlighting({ options }) {
  const { highlight } = options;
  const cache = new Map();
  options.highlight = (...args) => {
    const key = args.join('\0');
    if (!cache.has(key)) cache.set(key, highlight?.(...args));
    return cache.get(key);
  };
}
