import { articles } from '@acme/articles';
import { engineConformance, pluginIn } from '@coterie/testkit';

const slugs = await pluginIn(new URL('../../slugs', import.meta.url));

describe('articles as an engine', function () {
  this.timeout(60_000);
  const demands = engineConformance({
    definition: articles,
    folder: new URL('..', import.meta.url),
    plugins: [slugs],
    change: (client, n) => client.publish(`Article ${n}`),
  });
  for (const { title, run } of demands) it(title, run);
});
