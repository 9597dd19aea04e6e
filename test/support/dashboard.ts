import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serviceOf } from '@coterie/sdk/define';
import type { Browser, BrowserContext, Locator, Page } from 'playwright-core';
import { ROOT, until } from './index.js';
import { DaemonFolder } from './projects/daemon-folder.js';

export const PATIENCE = 60_000;
export const COTERIE = [process.execPath, join(ROOT, 'packages/cli/bin/coterie.js')] as const;
export const TABS = ['Ring', 'Engines', 'Programs', 'Data', 'Database'] as const;

/** The engine whose data the tests of the dashboard look at. */
export const SHOP = { name: 'shop', service: serviceOf('shop') };
const SOURCE = `
import { setTimeout } from 'node:timers/promises';
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: 'shop',
  tables: { notes: table(), orders: table().index('item').index('placed'), keys_of_every_kind_that_a_table_can_have: table() },
  actions: {
    remind() {},
    ship: ({ signal }) => setTimeout(3_600_000, undefined, { signal }),
    charge() { throw new Error('the card was declined'); },
  },
  maxAttempts: { charge: 1 },
  commands: { schedule({ after }, action, ms, count) { for (let i = 0; i < count; i++) after(ms, action, i); } },
});`;

/** Writes the project of a daemon with {@link SHOP} into a folder, and returns that project. */
export function shopProject(folder: string): string {
  const source = join(folder, 'source');
  const manifest = { manifest: 1, kind: 'engine', name: SHOP.name, entry: './plugin.js', sdk: '^0.1.0' };
  const coterie = { ...manifest, service: { number: SHOP.service } };
  const json = { name: SHOP.name, version: '1.0.0', type: 'module', files: ['plugin.js'], coterie };
  mkdirSync(source);
  writeFileSync(join(source, 'plugin.js'), SOURCE);
  writeFileSync(join(source, 'package.json'), JSON.stringify(json));
  new DaemonFolder(folder).install(source);
  return folder;
}

export interface Served extends AsyncDisposable {
  /** The first match in the output. */
  readonly said: string;
}

/** Starts a command, and waits until it prints a match, by default a URL. Disposal ends it as Ctrl-C does. */
export async function serve(
  [file, ...args]: readonly string[],
  cwd = ROOT,
  ready = /http\S+/,
): Promise<Served> {
  const { COTERIE_RUN_DIR: _, ...env } = process.env;
  const child = spawn('setpriv', ['--pdeathsig', 'TERM', file!, ...args], { cwd, env });
  const ended = new Promise((resolve) => child.once('exit', resolve));
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (output += `${chunk}`));
  await until(
    () => ready.test(output) || child.exitCode !== null,
    () => output,
    PATIENCE,
  );
  return {
    said: ready.exec(output)?.[0] ?? assert.fail(output),
    async [Symbol.asyncDispose]() {
      child.kill('SIGINT');
      await ended;
      assert.equal(child.exitCode, 0, output);
    },
  };
}

/** The dashboard in a tab of a browser. */
export class DashboardTab {
  /** Errors of the page's code, and what its policy forbids. */
  readonly errors: string[] = [];

  private constructor(readonly page: Page) {
    page.setDefaultTimeout(PATIENCE);
    page.on('pageerror', ({ message }) => this.errors.push(message));
    page.on('console', (message) => {
      // The page handles a request that fails, but the browser logs it all the same.
      if (message.type() === 'error' && !/status of 503|net::ERR_/.test(message.text()))
        this.errors.push(message.text());
    });
  }

  static async open(browser: Browser | BrowserContext, url: string): Promise<DashboardTab> {
    const tab = new DashboardTab(await browser.newPage());
    await tab.page.goto(url);
    return tab;
  }

  /** Opens a view, and waits until it has replaced the previous one: the page switches only some time after the click. */
  async show(view: (typeof TABS)[number]): Promise<void> {
    await this.page.getByRole('link', { name: view, exact: true }).click();
    await this.page.locator(`[data-view=${view.toLowerCase()}]`).waitFor();
    await this.hasRead();
  }

  /** Waits until the view has its rows or an error. The answer fills the form, which would undo an earlier choice. */
  hasRead(): Promise<void> {
    return this.page.getByRole('status').filter({ hasText: 'Reading…' }).waitFor({ state: 'hidden' });
  }

  /** Waits until the text is visible. */
  async says(text: string | RegExp): Promise<void> {
    const found = this.page.getByText(text).filter({ visible: true }).first();
    await found
      .waitFor()
      .catch(async () => assert.fail(`${text} is not in: ${await this.page.innerText('body')}`));
  }

  rows(table: string): Locator {
    return this.page.getByRole('region', { name: table }).locator('tbody tr');
  }

  /** Waits until the first column of a table has exactly these texts. */
  async lists(table: string, expected: readonly string[]): Promise<void> {
    let found = '';
    const matches = async () =>
      (found = JSON.stringify(await this.rows(table).locator('th').allInnerTexts())) ===
      JSON.stringify(expected);
    await until(matches, () => `${JSON.stringify(expected)} instead of ${found}`, PATIENCE, 50);
  }

  /**
   * Checks that the view needs no sideways scrolling of the page, on a phone and on a desktop. If $SCREENSHOTS names a
   * folder, it gets a picture of each.
   */
  async fits(name: string): Promise<void> {
    const folder = process.env['SCREENSHOTS'];
    for (const width of [320, 1280]) {
      await this.page.setViewportSize({ width, height: 720 });
      // As a text, because the tests are not compiled for browsers.
      await this.page.evaluate(
        'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))',
      );
      // The charts follow the size of the window with a delay.
      let found: unknown;
      const hasWidth = async () =>
        (found = await this.page.evaluate('document.documentElement.scrollWidth')) === width;
      await until(hasWidth, () => `${name} fits into ${width} px, but has ${found}`, PATIENCE, 50);
      const clip = { x: 0, y: 0, width, height: 2000 };
      if (folder)
        await this.page.screenshot({ path: join(folder, `${name}-${width}.png`), fullPage: true, clip });
    }
  }
}
