import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join as joinPath } from 'node:path';
import { shop } from '@acme/shop';
import { join } from '@coterie/member';
import { describeWith, ROOT, temporaryFolder } from '@coterie/test-support';
import { listings } from '@coterie/test-support/manual/manual';
import { build } from 'rolldown';
import { browser, openBrowser } from '@coterie/test-support/browser';

/** `show(name)` renders the result of that query. Strict mode runs each effect twice. */
const APP = `import { Component, StrictMode, createElement as h } from 'react';
import { createRoot } from 'react-dom/client';
import { remote } from '@coterie/http/client';
import { useLive } from './use-live.ts';
const client = remote({ engine: 'shop', urls: ['/'], credentials: 'same-origin' });
const Result = ({ name }) => name + JSON.stringify(useLive(() => client[name].watch(), [name]));
class Boundary extends Component {
  state = {};
  static getDerivedStateFromError = (error) => ({ error });
  render() { return this.state.error?.code ?? this.props.children; }
}
const root = createRoot(document.querySelector('main'));
window.show = (name) => root.render(h(StrictMode, null, h(Boundary, null, name && h(Result, { name }))));`;

async function bundle(folder: string): Promise<string> {
  symlinkSync(joinPath(ROOT, 'node_modules'), joinPath(folder, 'node_modules'));
  writeFileSync(
    joinPath(folder, 'use-live.ts'),
    listings.find(({ file }) => file === 'src/use-live.ts')!.code,
  );
  writeFileSync(joinPath(folder, 'app.js'), APP);
  const { output } = await build({
    input: joinPath(folder, 'app.js'),
    platform: 'browser',
    tsconfig: false,
    write: false,
  });
  return output[0].code;
}

describeWith([browser], 'the React hook of the recipes', function () {
  this.timeout(120_000);

  it('follows a query and its dependencies, ends with its component, and throws errors', async () => {
    const folder = temporaryFolder('coterie-react-');
    const [member] = await join.local(1, {
      engines: [shop],
      folder: joinPath(folder, 'data'),
      log: () => undefined,
    });
    const api = member!.http({ engines: [shop], authenticate: () => ({ id: 'ada' }) });
    const server = createServer((request, response) =>
      api(request, response, () => response.setHeader('content-type', 'text/html').end('<main></main>')),
    ).listen(0, '127.0.0.1');
    try {
      await once(server, 'listening');
      await using chromium = await openBrowser();
      const page = await chromium.newPage();
      await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
      await page.addScriptTag({ content: await bundle(folder), type: 'module' });
      await page.waitForFunction('window.show');
      const shows = (text: string): Promise<void> => page.getByText(text, { exact: true }).waitFor();
      await page.evaluate("show('stock')");
      await shows('stock[]');
      await member!.use(shop).restock('tea', 2);
      await shows('stock[["tea",2]]');
      await page.evaluate("show('mine')");
      await shows('mine[]');
      const [ended] = await Promise.all([
        page.waitForEvent('requestfailed', (request) => request.url().endsWith('/new')),
        page.evaluate('show()'),
      ]);
      assert.match(ended.failure()!.errorText, /ABORTED/);
      await page.evaluate("show('latest')");
      await shows('COTERIE_E_CALL_FORBIDDEN');
    } finally {
      server.close().closeAllConnections();
      await member!.close();
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
