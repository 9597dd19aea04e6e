import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { cachedHighlighting, literalBraces, repositoryLinks } from '../markdown.mjs';
import { PAGES } from '../pages.mjs';
import { miniSearch } from '../search.mjs';
import { sidebar } from '../sidebar.mjs';

export default defineConfig({
  title: 'Coterie',
  description: 'A cluster engine, and a framework for replicated services in Node.js',
  srcDir: PAGES,
  outDir: 'dist',
  metaChunk: true,
  ignoreDeadLinks: 'localhostLinks',
  // Otherwise browsers request /favicon.ico.
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    anchor: { slugify: slug },
    attrs: { disable: true },
    // corosync.conf, as plain text.
    languages: [{ name: 'conf', scopeName: 'source.conf', patterns: [], repository: {} }],
    config: (md) => void md.disable('emoji').use(repositoryLinks).use(literalBraces).use(cachedHighlighting),
  },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/', activeMatch: '^/docs/' },
      { text: 'Examples', link: '/examples/', activeMatch: '^/examples/' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: 'local', options: { miniSearch } },
  },
  // The search index is one chunk, which loads at the first search.
  vite: { build: { chunkSizeWarningLimit: 3000 } },
});
