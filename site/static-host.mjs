import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Makes Vite's server answer as the hosts of static sites do: it adds the slash to a folder, and shows the site's page
 * for an unknown path.
 *
 * @param {string} dist the folder of the built site
 * @returns {import('vite').Plugin}
 */
export function staticHost(dist) {
  return {
    name: 'static-host',
    configurePreviewServer({ middlewares }) {
      middlewares.use((request, response, next) => {
        const { pathname, search } = new URL(request.url ?? '/', 'http://localhost');
        const has = (/** @type {string} */ suffix) => existsSync(join(dist, pathname + suffix));
        if (!pathname.endsWith('/') && has('/index.html'))
          response.writeHead(302, { Location: `${pathname}/${search}` }).end();
        else if (pathname.endsWith('/') ? has('index.html') : has('') || has('.html')) next();
        else
          response.writeHead(404, { 'Content-Type': 'text/html' }).end(readFileSync(join(dist, '404.html')));
      });
    },
  };
}
