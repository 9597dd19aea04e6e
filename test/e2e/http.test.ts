import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { shop } from '@acme/shop';
import { remote } from '@coterie/http/client';
import { use } from '@coterie/sdk/define';
import {
  describeWith,
  freeTcpPort,
  program,
  root,
  ROOT,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { RunningProgram } from '@coterie/test-support/members/running-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { SignJWT } from 'jose';
import { browser, openBrowser } from '@coterie/test-support/browser';

const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
const TOKEN = 'token-of-the-test-daemon-1';
const SECRET = 'a-secret-for-the-jwts-of-the-test';
const PAGE = 'https://shop.example';
const READER = 65_534;
const HOSTILE = '<img src=x onerror="document.title=1">\u001b[2J\u202e';
const PATIENCE_MS = 60_000;
const run = promisify(execFile);

describeWith(
  [browser, root, ...['setpriv', 'curl', 'python3', 'openssl'].map(program)],
  'the example shop in daemons with HTTP',
  function () {
    this.timeout(4 * PATIENCE_MS);
    let folder: string;
    let cluster: Cluster;
    let ports: { http: number[]; metrics: number };
    let paymentStatus = 200;
    const payments = createServer((_, response) => response.writeHead(paymentStatus).end());
    const file = (name: string): string => join(folder, name);
    const url = (node: number): string => `http://127.0.0.1:${ports.http[node - 1]}`;
    const post = (node: number, path: string, body: string, token = TOKEN): Promise<Response> =>
      fetch(`${url(node)}/shop/${path}`, {
        method: 'POST',
        body,
        headers: { authorization: `Bearer ${token}` },
      });
    const metrics = async (): Promise<string> =>
      (await fetch(`http://127.0.0.1:${ports.metrics}/metrics`)).text();
    const logged = (node: number, pattern: RegExp): Promise<void> =>
      until(
        () => pattern.test(cluster.node(node).log()),
        () => cluster.node(node).log(),
        PATIENCE_MS,
      );
    const coterie = (...args: string[]): Promise<string> =>
      run(process.execPath, [CLI, ...args, '--run-dir', cluster.node(1).runDir]).then(
        ({ stdout }) => stdout,
        ({ stderr }: { stderr: string }) => `failed: ${stderr}`,
      );

    before(async () => {
      folder = temporaryFolder('coterie-http-');
      ports = {
        http: [await freeTcpPort(), await freeTcpPort(), await freeTcpPort()],
        metrics: await freeTcpPort(),
      };
      const paymentPort = await freeTcpPort();
      payments.listen(paymentPort, '127.0.0.1');
      // As an editor on Windows saves it.
      writeFileSync(file('tokens'), `\ufeff# the test\r\n${TOKEN}\r\n`, { mode: 0o600 });
      writeFileSync(file('jwt'), `\ufeff${SECRET}\r\n`, { mode: 0o600 });
      const certificate = [
        '-subj',
        '/CN=test',
        '-addext',
        'subjectAltName=IP:127.0.0.1',
        '-keyout',
        file('key'),
        '-out',
        file('cert'),
      ];
      execFileSync('openssl', ['req', '-x509', '-newkey', 'ed25519', '-nodes', ...certificate], {
        stdio: 'ignore',
      });
      const daemon = new DaemonFolder(file('daemon'));
      daemon.install(packageOfShop(folder));
      const sections = (node: number): string =>
        [
          `shop {\npayment_url: http://127.0.0.1:${paymentPort}/\n}`,
          node === 1 ? `metrics {\nlisten: 127.0.0.1:${ports.metrics}\n}` : '',
          `readers {\nuid: ${READER}\nengines: shop\n}`,
          `http {\nengines: shop\nlisten: 127.0.0.1:${ports.http[node - 1]}\ntoken_file: ${file(node === 2 ? 'later' : 'tokens')}`,
          `jwt_secret_file: ${file('jwt')}\njwt_issuer: login\njwt_audience: shop\norigins: ${PAGE}`,
          node === 3 ? `tls_cert_file: ${file('cert')}\ntls_key_file: ${file('key')}\n}` : '}',
        ].join('\n');
      cluster = await startRing({ nodes: 3, project: () => daemon.folder, sections });
      await logged(1, /serves shop at http:/);
      await use(shop, { runDir: cluster.node(1).runDir }).restock('coffee', 1000);
    });

    after(async () => {
      payments.close();
      await cluster?.dispose(false);
      rmSync(folder, { recursive: true, force: true });
    });

    it('runs the examples of docs/building/http.md for curl and Python', async () => {
      const page = readFileSync(join(ROOT, 'docs/building/http.md'), 'utf8');
      const env = { ...process.env, URL: url(1), TOKEN, no_proxy: '*' };
      const block = (language: string): string =>
        new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\`$`, 'm').exec(
          page.slice(page.indexOf('## Call it')),
        )![1]!;
      const shell = await run(
        'bash',
        ['-ec', block('sh').replace('curl -N', 'timeout 3 curl -N').replace(/\n$/, ' || true')],
        { env },
      );
      assert.match(
        shell.stdout,
        /^null"[\da-f-]{36}"\[\["coffee",1000\],\["tea",8\]\]: heartbeat[^]*^data: \[\["coffee",1000\],\["tea",8\]\]$/m,
      );
      assert.match(
        (await run('python3', ['-c', block('python')], { env })).stdout,
        /^409 only 7 left\n(reserved\n)?paid\n$/,
      );
    });

    it('speaks TLS with a certificate, and keeps it when its file is emptied', async () => {
      await logged(3, /serves shop at https:/);
      writeFileSync(file('cert.kept'), readFileSync(file('cert')));
      writeFileSync(file('cert'), '');
      await logged(3, /COTERIE_W_HTTP_CREDENTIALS.*tls_cert_file/);
      const curl = [
        '-s',
        '--noproxy',
        '*',
        '--cacert',
        file('cert.kept'),
        '-H',
        `Authorization: Bearer ${TOKEN}`,
      ];
      assert.match(
        (await run('curl', [...curl, `${url(3).replace('http', 'https')}/shop/stock`])).stdout,
        /coffee/,
      );
      await assert.rejects(post(3, 'stock', ''));
    });

    it('warns in the status about an expired certificate, until it is replaced', async () => {
      const status = (): Promise<string> =>
        run(process.execPath, [CLI, 'status', '--run-dir', cluster.node(3).runDir]).then(
          ({ stdout }) => stdout,
          ({ stdout }: { stdout: string }) => stdout,
        );
      const issue = (days: string): Promise<unknown> =>
        run('openssl', [
          'x509',
          '-new',
          '-key',
          file('key'),
          '-subj',
          '/CN=test',
          '-days',
          days,
          '-out',
          file('cert'),
        ]);
      const warns = async (): Promise<boolean> => /TLS certificate of the HTTP API/.test(await status());
      await issue('-1');
      await until(warns, 'the warning', PATIENCE_MS);
      assert.match(await status(), /HTTP API expired on/);
      await issue('30');
      await until(async () => !(await warns()), 'the end of the warning', PATIENCE_MS);
    });

    it('accepts commas between grants, and warns about a grant that matches nothing', async () => {
      writeFileSync(
        file('tokens'),
        `${TOKEN}-4, shop.stock\n${TOKEN}\n${TOKEN}-3 operator=billing shop.stock, shop.ordr\n`,
      );
      await logged(1, /COTERIE_W_HTTP_CREDENTIALS.*line 1: it does not begin with a token/);
      await logged(1, /COTERIE_W_HTTP_GRANT.*billing names shop\.ordr/);
      assert.equal((await post(1, 'stock', '', `${TOKEN}-3`)).status, 200);
      assert.equal((await post(1, 'latest', '', `${TOKEN}-3`)).status, 403);
      assert.doesNotMatch(cluster.node(1).log(), /HTTP_GRANT.*shop\.stock/);
    });

    it('names a missing token file, starts when it is there, and follows its changes', async () => {
      await logged(2, /COTERIE_W_HTTP_START.*token_file: ENOENT/);
      writeFileSync(file('later'), TOKEN, { mode: 0o600 });
      await logged(2, /serves shop at/);
      assert.equal((await post(2, 'stock', '')).status, 200);
      const becomes = (status: number, token: string): Promise<void> =>
        until(
          async () => (await post(2, 'stock', '', token)).status === status,
          `${status} for ${token}`,
          PATIENCE_MS,
        );
      const headers = { authorization: `Bearer ${TOKEN}`, accept: 'text/event-stream' };
      const stream = await fetch(`${url(2)}/shop/stock`, { headers });
      writeFileSync(file('later'), `${TOKEN}\n${TOKEN}-1 shop.stock`);
      await becomes(200, `${TOKEN}-1`);
      assert.equal((await post(2, 'latest', '', `${TOKEN}-1`)).status, 403);
      writeFileSync(file('later'), `short\n${TOKEN}-2 # billing`);
      await becomes(401, TOKEN);
      await becomes(200, `${TOKEN}-2`);
      // The added token has not ended the stream, which would have had another status.
      assert.match(await stream.text(), /^event: error\ndata: .*"status":401/m);
      rmSync(file('later'));
      await becomes(401, `${TOKEN}-2`);
    });

    it('serves the holder of a JWT on another origin, until the key is removed', async () => {
      const token = await new SignJWT({ sub: 'ada', iss: 'login', aud: 'shop' })
        .setProtectedHeader({ alg: 'HS256' })
        .setExpirationTime('1h')
        .sign(Buffer.from(SECRET));
      const headers = { origin: PAGE, 'access-control-request-method': 'POST' };
      const preflight = await fetch(`${url(1)}/shop/mine`, { method: 'OPTIONS', headers });
      assert.equal(preflight.headers.get('access-control-allow-origin'), PAGE);
      assert.match(preflight.headers.get('access-control-allow-headers')!, /baggage, sentry-trace/);
      await using client = remote<typeof shop>({ engine: 'shop', urls: [url(1)], token });
      await assert.rejects(client.latest(), { code: 'COTERIE_E_CALL_FORBIDDEN' });
      const results = client.mine.watch();
      assert.deepEqual((await results.next()).value, []);
      rmSync(file('jwt'));
      await assert.rejects(results.next(), { statusCode: 401 });
    });

    it('lets no program that may only read name a user', async () => {
      const { runDir } = cluster.node(1);
      for (let each = runDir; each.startsWith(cluster.folder); each = dirname(each)) chmodSync(each, 0o755);
      const script = `import { shop } from '@acme/shop'; import { use } from '@coterie/sdk/define';
        const client = use(shop, { runDir: process.argv[1] }), user = client.withOptions({ auth: { id: 'ada' } });
        for (const call of [() => client.mine(), () => user.mine(), () => user.mine.watch().next()])
          console.log(await call().then(() => 'answered', ({ code }) => code));`;
      const asReader = ['--reuid', `${READER}`, '--regid', `${READER}`, '--clear-groups', process.execPath];
      const { stdout } = await run('setpriv', [...asReader, '--input-type=module', '-e', script, runDir], {
        cwd: ROOT,
      });
      assert.equal(stdout, `answered\n${'COTERIE_E_CALL_FORBIDDEN\n'.repeat(2)}`);
    });

    it('keeps its ring under a flood of calls, large bodies and idle connections', async () => {
      const ring = async (): Promise<string> => /^coterie_ring_info.*$/m.exec(await metrics())![0];
      const before = await ring();
      const idle = Array.from({ length: 500 }, () =>
        connect(ports.http[0]!, '127.0.0.1').on('error', () => undefined),
      );
      const nested = `[[${'[],'.repeat(300_000)}0]]`;
      const statuses = new Set<number>();
      const end = performance.now() + 8000;
      // A slow machine needs longer until it has read a large body between the calls.
      const hasServedBoth = (): boolean => statuses.has(200) && statuses.has(400);
      await Promise.all(
        Array.from({ length: 200 }, async (_, at) => {
          while (performance.now() < end || (!hasServedBoth() && performance.now() < end + 40_000)) {
            const response = await (at < 8 ? post(1, 'status', nested) : post(1, 'restock', '["flood", 1]'));
            await response.arrayBuffer();
            statuses.add(response.status);
          }
        }),
      );
      for (const socket of idle) socket.destroy();
      assert.ok(hasServedBoth(), [...statuses].join());
      assert.equal(await ring(), before);
    });

    it('shows tables, rows and timers in the CLI, page by page and as text', async () => {
      await post(1, 'restock', JSON.stringify([HOSTILE, 5]));
      assert.match(await coterie('inspect', 'shop'), /^stock +4$/m);
      const first = await coterie('inspect', 'shop', 'stock', '--limit', '2');
      assert.match(first, /\\x1B\[2J\\u202e' +5\n'coffee' +1000\n/);
      const rest = await coterie(
        'inspect',
        'shop',
        'stock',
        '--json',
        '--after',
        /--after (\S+)/.exec(first)![1]!,
      );
      assert.deepEqual(
        (JSON.parse(rest) as { items: { key: string }[] }).items.map(({ key }) => key),
        ['flood', 'tea'],
      );
      assert.match(
        await coterie('inspect', 'shop', '--timers'),
        /^\d+ +waiting +20\S+Z +expire\('[\da-f-]{36}'\)$/m,
      );
      assert.match(await coterie('inspect', 'shop', 'nothing'), /no table "nothing", only stock, orders/);
      assert.match(
        await coterie('call', 'shop', 'restock', 'tea', '1234567890123456789'),
        /^failed: .*would be rounded/,
      );
      assert.match(await coterie('call', 'shop', 'fail', HOSTILE), /^failed: .*\\x1b\[2J\\u202e\n$/);
    });

    it('shows failing actions in the CLI, the metrics and the dashboard, and retries and drops them', async () => {
      paymentStatus = 500;
      for (const _ of [1, 2]) await post(1, 'order', JSON.stringify([HOSTILE, 1]));
      await until(
        async () => (await metrics()).includes('coterie_failing_actions{engine="shop"} 2'),
        'two failures',
        PATIENCE_MS,
      );
      const text = await metrics();
      for (const line of [
        'coterie_table_rows{engine="shop",table="stock"} 4',
        'coterie_commands_total{engine="shop",command="order"} 5',
        'coterie_command_errors_total{engine="shop",command="order"} 1',
        'coterie_command_duration_seconds_bucket{engine="shop",command="order",le="+Inf"} 5',
      ])
        assert.ok(
          text.includes(line),
          `${line} in ${text.match(/^coterie_(command|table).*/gm)?.join('\n')}`,
        );

      const dashboard = new RunningProgram(
        CLI,
        ['dashboard', '--run-dir', cluster.node(1).runDir, '--port', '0'],
        {},
      );
      try {
        await dashboard.says(/http/);
        await using chromium = await openBrowser();
        const page = await chromium.newPage();
        page.setDefaultTimeout(PATIENCE_MS);
        await page.goto(`${/http\S+/.exec(dashboard.lines(/http/)[0]!)![0]}#data`);
        await page.getByRole('rowheader', { name: '<img src=x' }).waitFor();
        await page.getByRole('searchbox', { name: 'Value' }).fill('tea');
        await page.getByRole('button', { name: 'Find' }).click();
        await page.getByRole('rowheader', { name: '<img src=x' }).waitFor({ state: 'detached' });
        await page.getByRole('rowheader', { name: "'tea'" }).waitFor();
        assert.deepEqual(await page.locator('#data-table').getByRole('rowheader').allTextContents(), [
          "'tea'",
        ]);
        await page.getByLabel('Show').selectOption('failing');
        await page.getByText('the payment service has answered 500').nth(1).waitFor();
        if (process.env['SCREENSHOT']) await page.screenshot({ path: process.env['SCREENSHOT'] });
        assert.equal(await page.locator('#data-table img').count(), 0);
      } finally {
        dashboard.kill();
      }

      const timers = Array.from(
        (await coterie('inspect', 'shop', '--failing')).matchAll(/^(\d+) .*charge\(.*answered 500$/gm),
        ([, timer]) => timer!,
      );
      assert.equal(await coterie('action', 'drop', 'shop', timers[0]!), '');
      assert.match(await coterie('action', 'retry', 'shop', timers[0]!), /no failing action/);
      assert.equal(await coterie('action', 'retry', 'shop', timers[1]!), '');
      paymentStatus = 200;
      await coterie('action', 'retry', 'shop', timers[1]!);
      await until(
        async () => (await metrics()).includes('coterie_failing_actions{engine="shop"} 0'),
        'no failure',
        PATIENCE_MS,
      );
      const latest = await use(shop, { runDir: cluster.node(1).runDir }).latest();
      assert.deepEqual(
        latest.slice(0, 2).map(([, { status }]) => status),
        ['paid', 'reserved'],
      );
    });
  },
);

/** The example's engine as a plugin, with a command that throws its argument. */
function packageOfShop(parent: string): string {
  const folder = join(parent, 'shop');
  mkdirSync(folder);
  symlinkSync(join(ROOT, 'node_modules'), join(parent, 'node_modules'));
  const source = readFileSync(join(ROOT, 'examples/shop/dist/engine.js'), 'utf8');
  writeFileSync(
    join(folder, 'plugin.js'),
    source
      .replace('const shop', 'const plugin')
      .replace('commands: {', 'commands: { fail(_, text) { throw new Error(text); },'),
  );
  writeFileSync(join(folder, 'schema.json'), JSON.stringify(shop.schema));
  const coterie = { ...shop.manifest, entry: './plugin.js', sdk: '^0.1.0', config: './schema.json' };
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({
      name: 'shop',
      version: '1.0.0',
      type: 'module',
      files: ['plugin.js', 'schema.json'],
      coterie,
    }),
  );
  return folder;
}
