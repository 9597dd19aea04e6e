import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { AdminClient } from '@coterie/engine-admin/client';
import { attempt } from '@coterie/sdk';
import {
  childrenOf,
  describeWith,
  freeTcpPort,
  prebuilds,
  program,
  root,
  ROOT,
  temporaryFolder,
  until,
} from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { readKey } from '@coterie/test-support/cluster/keys';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { PATIENCE } from '@coterie/test-support/members/member-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { coterieOn, writePlugin } from './small-plugins.js';

const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
const DAEMON = join(ROOT, 'packages/core/bin/coteried.js');
/** The user `nobody`. */
const READER = 65_534;
const MARKER = 'Zq7marker';

/** Returns a secret whose name tells where a leak comes from. */
function secret(kind: string): string {
  return `${MARKER}-${kind}-0123456789abcdef0123`;
}

/** Its action fails with an error that quotes all its secrets. */
const MAIL = {
  name: 'mail',
  manifest: { kind: 'engine', service: { number: 2002, wire: { min: 1, max: 1 } } },
  schema: {
    type: 'object',
    properties: Object.fromEntries(
      ['inline', 'stored', 'variable'].map((name) => [name, { type: 'string', 'x-secret': true }]),
    ),
  },
  code: `export const plugin = define.defineEngine({
    name: 'mail', service: 2002, durable: true, tables: { rows: define.table() },
    settings: { inline: '', stored: '', variable: '' }, secrets: ['inline', 'stored', 'variable'], maxAttempts: { deliver: 1 },
    actions: { async deliver({ settings }) { throw new Error('no login with ' + JSON.stringify(settings)); } },
    commands: { send: ({ rows, after }, text) => { rows.set('draft', text); after(0, 'deliver'); } },
    queries: { count: ({ rows }) => rows.size },
  });`,
};

describeWith(
  [root, prebuilds, ...['curl', 'unshare', 'openssl'].map(program)],
  'a daemon with a marker in every kind of secret',
  function () {
    this.timeout(5 * PATIENCE);
    let folder: string;
    let cluster: Cluster;
    let ports: { http: number; metrics: number };
    let conf: string;
    /** The marker, and the secrets that cannot contain it. */
    let needles: string[];

    const file = (name: string): string => join(folder, name);
    const writePrivate = (name: string, text: string): void =>
      writeFileSync(file(name), text, { mode: 0o600 });
    const asRoot = (...args: string[]): Promise<string> => coterieOn(cluster, 1, ...args);
    const asReader = (...args: string[]): Promise<string> => run([CLI, ...args], READER);
    const check = (path = conf, uid = 0): Promise<string> =>
      run([DAEMON, '-t', '-c', path, '--project', file('daemon')], uid);
    const logged = (pattern: RegExp): Promise<void> =>
      until(
        () => pattern.test(cluster.node(1).log()),
        () => `${pattern} in\n${cluster.node(1).log()}`,
        PATIENCE,
      );

    function environment(): NodeJS.ProcessEnv {
      return { PATH: process.env['PATH'], HOME: file('home'), COTERIE_RUN_DIR: cluster.node(1).runDir };
    }

    function run(args: readonly string[], uid: number): Promise<string> {
      const env = { ...environment(), ...(uid === 0 && { MAIL: secret('variable') }) };
      return new Promise((resolve) =>
        execFile(process.execPath, args, { uid, gid: uid, env, cwd: file('daemon') }, (error, out, err) =>
          resolve(`${out}${err}exit code ${error?.code ?? 0}`),
        ),
      );
    }

    function statusFor(token: string): Promise<string> {
      const request = [
        '-sk',
        '-o',
        '/dev/null',
        '-w',
        '%{http_code}',
        '-H',
        `Authorization: Bearer ${token}`,
      ];
      const url = `https://127.0.0.1:${ports.http}/mail/count`;
      return new Promise((resolve) =>
        execFile('curl', [...request, '--noproxy', '*', url], (_, out) => resolve(out)),
      );
    }

    function answers(token: string, status: number): Promise<void> {
      return until(async () => (await statusFor(token)) === `${status}`, `${status} for ${token}`, PATIENCE);
    }

    /** @param shown text that proves that the output is the real one, and not a refusal */
    function assertClean(where: string, text: string, shown = /./): void {
      const leaks = text.split('\n').filter((line) => needles.some((needle) => line.includes(needle)));
      assert.deepEqual(leaks, [], where);
      assert.ok(shown.test(text), `${where} lacks ${shown}:\n${text.slice(0, 2000)}`);
    }

    function writeSecrets(): void {
      writePrivate('password', secret('stored'));
      writePrivate(
        'shop.env',
        `DATABASE_URL=postgres://shop:${secret('url')}@db:port/shop\nMODE=production\n`,
      );
      writePrivate('tokens', `${secret('token')} operator=ada\n`);
      writePrivate('jwt', secret('jwt'));
      mkdirSync(file('volume'));
      writeFileSync(file('volume/tokens'), secret('read-token'));
      chmodSync(file('volume/tokens'), 0o644);
      const pair = ['-subj', '/CN=test', '-keyout', file('key'), '-out', file('cert')];
      execFileSync('openssl', ['req', '-x509', '-newkey', 'ed25519', '-nodes', ...pair], { stdio: 'ignore' });
    }

    function sections(): string {
      return `
        logging {\nto_logfile: yes\nlogfile: ${file('coterie.log')}\ndebug: on\n}
        readers {\nuid: ${READER}\nengines: mail\n}
        metrics {\nlisten: 127.0.0.1:${ports.metrics}\n}
        mail {\ninline: ${secret('inline')}\nstored_file: ${file('password')}\nvariable_env: MAIL\n}
        http {
          engines: mail\nlisten: 127.0.0.1:${ports.http}
          token_file: ${file('tokens')}\nread_token_file: ${file('volume/tokens')}
          jwt_secret_file: ${file('jwt')}\njwt_issuer: login\njwt_audience: mail
          tls_cert_file: ${file('cert')}\ntls_key_file: ${file('key')}
        }
        sam {
          process {
            name: crashes\npolicy: quit\nenvironment_file: ${file('shop.env')}
            command: exec ${process.execPath} -e 'console.log("mode", process.env.MODE); new URL(process.env.DATABASE_URL)'
          }
          process {
            name: unhealthy\npolicy: quit\nenvironment: SERVICE=${secret('environment')}
            command: env; exec sleep 300\nhealth_command: echo "refused $SERVICE"; false\nhealth_interval: 1000
          }
          process {\nname: healthy\nenvironment: SERVICE=${secret('running')}\ncommand: exec sleep 3000\n}
        }\n`;
    }

    before(async () => {
      folder = temporaryFolder('coterie-leaks-');
      chmodSync(folder, 0o755);
      mkdirSync(file('home'));
      chownSync(file('home'), READER, READER);
      ports = { http: await freeTcpPort(), metrics: await freeTcpPort() };
      const daemon = new DaemonFolder(file('daemon'));
      for (const plugin of [writePlugin(folder, MAIL), join(ROOT, 'packages/web')]) daemon.install(plugin);
      writeSecrets();
      // The daemon sees the volume as a container sees a secret of Kubernetes or Docker.
      const mount = [
        'unshare',
        '-m',
        'sh',
        '-c',
        'mount --bind -o ro "$0" "$0" && exec "$@"',
        file('volume'),
      ];
      cluster = await startRing({
        nodes: 1,
        transport: 'knet',
        encrypted: true,
        project: () => file('daemon'),
        prefix: () => [...mount, 'env', `MAIL=${secret('variable')}`],
      });
      const { runDir } = cluster.node(1);
      for (let each = runDir; each.startsWith(cluster.folder); each = dirname(each)) chmodSync(each, 0o755);
      const key = readKey(dirname(runDir)).subarray(0, 24);
      const pem = readFileSync(file('key'), 'utf8').split('\n')[1]!;
      needles = [MARKER, pem, key.toString('hex'), key.toString('base64')];

      await using admin = await AdminClient.connect({ runDir });
      const { path, text } = await admin.read();
      conf = path;
      chmodSync(conf, 0o644);
      writePrivate('new.conf', text + sections());
      assert.match(await asRoot('config', 'apply', file('new.conf')), /Installed version/);
      await answers(secret('token'), 200);
    });

    after(async () => {
      // A supervised program outlives a daemon that is killed.
      if (cluster?.node(1).running) await cluster.node(1).stop();
      await cluster?.dispose(false);
      rmSync(folder, { recursive: true, force: true });
    });

    it('accepts a token file with the mode 644 on a read-only volume', async () => {
      assert.equal(await statusFor(secret('read-token')), '200');
      assert.doesNotMatch(cluster.node(1).log(), /HTTP_CREDENTIALS/);
      // Outside the daemon's mount, the file is an ordinary one.
      chmodSync(file('volume/tokens'), 0o600);
      assert.match(await check(), /no errors\nexit code 0$/);
    });

    it('refuses a token file that anybody can read, until its mode is corrected', async () => {
      const advice = /token_file: every user of this machine has access to \S+: run "chmod o-rwx"/;
      chmodSync(file('tokens'), 0o644);
      await answers(secret('token'), 401);
      assertClean('coteried -t', await check(), new RegExp(`${advice.source}[^]*exit code 3$`));
      assertClean('doctor', await run([CLI, 'doctor'], 0), new RegExp(`error +http: ${advice.source}`));
      assertClean('status', await asReader('status'), advice);
      chmodSync(file('tokens'), 0o600);
      await answers(secret('token'), 200);
      assert.doesNotMatch(await asReader('status'), advice);
    });

    it("only warns about such a file if it belongs to another user, so that the daemon's user cannot change it", async () => {
      const totem = 'totem {\nversion: 2\ntransport: udpu\ncrypto_cipher: none\n}\n';
      const nodes = 'nodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n';
      writeFileSync(
        file('other.conf'),
        `${totem}${nodes}http {\nengines: mail\ntoken_file: ${file('other')}\n}\n`,
      );
      writeFileSync(file('other'), 'token-of-another-daemon-1');
      for (const name of ['other', 'other.conf']) chmodSync(file(name), 0o644);
      assert.match(await check(file('other.conf'), READER), /COTERIE_W_HTTP_CREDENTIALS[^]*exit code 0$/);
      chownSync(file('other'), READER, READER);
      assert.match(await check(file('other.conf'), READER), /COTERIE_E_CONFIG_CREDENTIALS[^]*exit code 3$/);
    });

    it('grants nothing for a wrapped line of a token file, and names both lines', async () => {
      const lines = [
        secret('kept'),
        secret('token'),
        '  mail.events.delivered',
        `${secret('comma')},mail.count`,
      ];
      writePrivate('tokens', lines.join('\n'));
      await answers(secret('kept'), 200);
      for (const line of lines.slice(1)) assert.equal(await statusFor(line.trim()), '401', line);
      assertClean(
        'coteried -t',
        await check(),
        /line 3: .* Line 2 is void too.*\n.*line 4: [^]*exit code 3$/,
      );
    });

    it('lets a reader query the engine that its section lists, and no other', async () => {
      await asRoot(
        'call',
        'web',
        'saveSession',
        secret('session'),
        JSON.stringify(secret('user')),
        '3600000',
        'false',
      );
      await asRoot('call', 'mail', 'send', secret('row'));
      assert.match(await asRoot('call', 'web', 'session', secret('session')), new RegExp(secret('user')));
      assertClean(
        'call',
        await asReader('call', 'web', 'session', secret('session')),
        /lacks "engines: web"/,
      );
      const script = `import { web } from '@coterie/web'; import { use } from '@coterie/sdk/define';
        const client = use(web);
        for (const call of [() => client.sessionIds(''), () => client.sessionIds.watch('').next()])
          console.log(await call().then(JSON.stringify, ({ message }) => message));`;
      const said = await run(['--input-type=module', '-e', script], READER);
      assertClean('a program', said, /(lacks "engines: web"[^]*){2}exit code 0$/);
      assert.equal(await asReader('call', 'mail', 'count'), '1\nexit code 0');
      assertClean('inspect', await asReader('inspect', 'mail', 'rows'), /may only read/);
    });

    it('logs the usual failures without their secrets, and leaves ordinary values alone', async () => {
      const { pid } = cluster.node(1);
      assert.equal(await statusFor(secret('wrong-token')), '401');
      for (const pattern of [
        /crashes: \| mode production/,
        /input: '\(redacted\)'/,
        /SERVICE=\(redacted\)/,
        /refused \(redacted\)/,
        /no login with .*redacted/,
      ])
        await logged(pattern);
      const good = readFileSync(conf, 'utf8');
      const mistakes = [
        good.replace('inline: ', 'inline '),
        good.replace('inline: ', 'inlin: ').replace('policy: quit', 'policy: stop'),
        good.replace('environment: SERVICE', 'environment SERVICE'),
        good.replace('environment: SERVICE=', 'environment: '),
        good.replace('environment: SERVICE', 'enviroment: SERVICE'),
        good.replace('environment: SERVICE', 'environment_file: SERVICE'),
        good.replace(file('password'), secret('pasted')),
        good.replace(/keyfile: .*/, `key: ${secret('key')}!`),
      ];
      for (const [at, mistake] of mistakes.entries()) {
        writeFileSync(conf, mistake);
        process.kill(pid, 'SIGHUP');
        await logged(new RegExp(`(?:keeps its old configuration[^]*?){${at + 1}}`));
        assertClean(
          `mistake ${at}`,
          await asReader('db', 'get', 'config.reload_error_message'),
          /COTERIE_E_CONFIG/,
        );
      }
      writeFileSync(conf, good);
      process.kill(pid, 'SIGUSR2');
      await logged(/"transitions":/);
    });

    it('shows a reader no secret in any command', async () => {
      const commands: [string, RegExp][] = [
        ['status', /crashes/],
        ['status --json', /redacted/],
        ['sam list', /input: '\(redacted\)'/],
        ['db tree', /last_output/],
        ['logs --json', /no login with/],
        ['history --all --json', /"kind"/],
        ['why', /exit code 0$/],
        ['doctor --json', /"examined"/],
        ['plugins --json', /mail/],
        ['top --once', /quorate/],
        ['clock mail', /exit code 0$/],
        ['inspect mail --failing', /may only read/],
        ['export mail rows -', /read-only|may only read|root/],
        [`backup ${file('home/backup')}`, /read-only access/],
        [`config apply ${file('other.conf')} --dry-run`, /only root and the user of the daemon/],
      ];
      for (const [command, shown] of commands)
        assertClean(command, await asReader(...command.split(' ')), shown);
    });

    it('has no secret in its metrics, on a dashboard or in a report', async () => {
      for (const path of ['metrics', 'livez', 'readyz'])
        assertClean(path, await (await fetch(`http://127.0.0.1:${ports.metrics}/${path}`)).text());
      const options = { uid: READER, gid: READER, env: environment(), cwd: file('daemon') };
      const dashboard = spawn(process.execPath, [CLI, 'dashboard', '--port', '0'], options);
      try {
        const [url] = /http\S+/.exec(String(await once(dashboard.stdout, 'data')))!;
        assertClean('database', await (await fetch(`${url}database`)).text(), /last_output/);
        for (const engine of ['mail', 'web'])
          assertClean(engine, await (await fetch(`${url}data?engine=${engine}`)).text(), /read/);
        let updates = '';
        for await (const text of (await fetch(`${url}updates`)).body!.pipeThrough(new TextDecoderStream()))
          if (/"findings"[^]*\n\n/.test((updates += text))) break;
        assertClean('updates', updates, /crashes/);
      } finally {
        dashboard.kill();
      }
      // People share the report of root, too.
      for (const uid of [READER, 0]) {
        const archive = file(`home/report-${uid}.tgz`);
        await run([CLI, 'report', archive], uid);
        assertClean(
          `the report of ${uid}`,
          execFileSync('tar', ['-xzOf', archive], { maxBuffer: 2 ** 28 }).toString(),
          /no login with/,
        );
      }
    });

    it('has no secret in a file that everybody can read, or in the arguments of a process', async () => {
      writePrivate('new.conf', readFileSync(conf, 'utf8').replace('sleep 3000', 'sleep 3001'));
      assert.match(await asRoot('config', 'apply', file('new.conf')), /Installed version/);
      assert.match(await asRoot('backup', file('backup')), /backup/);
      for (const path of [conf, `${conf}.previous`, file('coterie.log'), file('backup')])
        assert.equal(statSync(path).mode & 0o007, 0, path);
      const isOpen = (path: string): boolean => (statSync(path).mode & 0o004) !== 0;
      const openFiles = (place: string): string[] =>
        readdirSync(place, { withFileTypes: true }).flatMap((entry) => {
          const path = join(place, entry.name);
          if (entry.isDirectory()) return (statSync(path).mode & 0o001) === 0 ? [] : openFiles(path);
          return entry.isFile() && isOpen(path) ? path : [];
        });
      const descendants = (pid: number): number[] => [pid, ...childrenOf(pid).flatMap(descendants)];
      const commandLines = descendants(cluster.node(1).pid).map((pid) => `/proc/${pid}/cmdline`);
      const paths = [...openFiles(folder), ...openFiles(cluster.folder), ...commandLines];
      assert.ok(paths.includes(cluster.node(1).logFile) && commandLines.length > 2);
      for (const path of paths) assertClean(path, attempt(() => readFileSync(path, 'latin1')) ?? '', /^/);
    });
  },
);
