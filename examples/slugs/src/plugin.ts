import { definePlugin, provide } from '@coterie/sdk';
import { Slugs } from './index.js';

const slugs: Slugs = {
  // Use only ASCII characters, because the nodes may run with different versions of Unicode.
  of: (title) => (title.match(/[A-Za-z0-9]+/g) ?? []).join('-').toLowerCase(),
};

export const plugin = definePlugin({ provides: [provide(Slugs, { useValue: slugs })] });
