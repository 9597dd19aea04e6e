import { Slugs } from '@acme/slugs';
import { ClusterMap, value } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';

export const articles = defineEngine({
  name: 'articles',
  inject: { slugs: Slugs, clusterMap: ClusterMap },
  tables: { titles: table<string>() },
  schemas: { publish: [{ type: 'string' }] },
  // Changing the cluster map is a side effect, so it must happen in an action and not in a command.
  actions: {
    announce: ({ clusterMap }, slug: string) => clusterMap.set('cluster.articles.latest', value.string(slug)),
  },
  commands: {
    publish({ titles, slugs, after }, title: string) {
      const slug = slugs.of(title);
      if (titles.has(slug)) throw new Error(`${slug} is taken`);
      titles.set(slug, title);
      after(0, 'announce', slug);
      return slug;
    },
  },
  queries: { title: ({ titles }, slug: string) => titles.get(slug) },
});

export const plugin = articles;
