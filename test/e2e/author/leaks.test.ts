import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { AdminClient } from '@coterie/engine-admin/client';
import { attempt } from '@coterie/sdk';
import {
  childrenOf,
  describeWith,
  freeTcpPort,
  freeUdpPort,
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
import {
  joining,
  MemberProgram,
  MemberProject,
  onPorts,
  PATIENCE,
} from '@coterie/test-support/members/member-program';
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

/** Returns the JWT of an end user. */
function userToken(): string {
  const claims = { sub: 'ada', iss: 'login', aud: 'mail', exp: 2 ** 32 };
  const text = [{ alg: 'HS256' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${text}.${createHmac('sha256', secret('jwt')).update(text).digest('base64url')}`;
}

/** Checks that an end user receives the declared parts of the query `senders`, and an operator all of it. */
async function assertFiltered(get: (path: string, token: string) => Promise<string>): Promise<void> {
  const path = `mail/senders?args=${encodeURIComponent(JSON.stringify([secret('hash')]))}`;
  assert.deepEqual(JSON.parse(await get(path, userToken())), { 1: { name: 'Ada', role: 'admin' } });
  assert.equal((await get(path, secret('token'))).split(MARKER).length - 1, 2);
  assertLacks([MARKER], 'openapi.json', await get('openapi.json', userToken()), /mail\.senders\.result/);
}

/** Checks that an end user pages through rows without learning their keys or their indexed values. */
async function assertOpaqueCursors(get: (path: string, token: string) => Promise<string>): Promise<void> {
  const page = (after: string | null): Promise<string> =>
    get(`mail/contacts?args=${encodeURIComponent(JSON.stringify([after]))}`, userToken());
  const first = JSON.parse(await page(null)) as { names: string[]; next: string };
  assertLacks([MARKER], 'the cursor', first.next + Buffer.from(first.next, 'base64url').toString('latin1'));
  assert.deepEqual(
    [first.names, JSON.parse(await page(first.next))],
    [['Ada'], { names: ['Bo'], next: null }],
  );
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
    name: 'mail', service: 2002, durable: true, tables: { rows: define.table(), people: define.table().index('born') },
    settings: { inline: '', stored: '', variable: '' }, secrets: ['inline', 'stored', 'variable'], maxAttempts: { deliver: 1 },
    actions: { async deliver({ settings }) { throw new Error('no login with ' + JSON.stringify(settings)); } },
    commands: {
      send: ({ rows, after }, text) => { rows.set('draft', text); after(0, 'deliver'); },
      meet: ({ people }, email, born) => ['Ada', 'Bo'].forEach((name) => people.set(name + email, { name, born })),
    },
    expose: { calls: ['senders', 'contacts'] },
    schemas: { senders: [{ type: 'string' }], contacts: true },
    returns: {
      senders: { patternProperties: { '^[0-9]+$': {
        properties: { name: true }, if: { properties: { role: { const: 'admin' } } }, then: { required: ['name'] },
      } } },
    },
    queries: {
      count: ({ rows }) => rows.size,
      contacts({ people }, after) {
        const { items, next } = people.by('born').page({ after, limit: 1 });
        return { names: items.map(([, { name }]) => name), next };
      },
      senders: (_, passwordHash) => ({ 1: { name: 'Ada', role: 'admin', passwordHash }, guest: { passwordHash } }),
    },
  });`,
};

/** Prints the section `billing` as each part of the API returns it, and then the changes of all keys named `pin`. */
const READ_DATABASE = `import { ConfdbClient } from '@coterie/engine-confdb/client';
  import { ObjectClient } from '@coterie/engine-confdb/objects';
  const print = (way, found) => console.log(way, JSON.stringify(found));
  const [database, { root }] = [await ConfdbClient.connect(), await ObjectClient.connect()];
  print('known', await database.get('totem.transport'));
  print('get', await database.get('billing.password'));
  for await (const entry of database.iterate('billing.')) print('iterate', entry);
  for await (const object of root.find('billing')) {
    print('object get', await object.get('password'));
    for await (const entry of object.keys()) print('object keys', entry);
  }
  const trackers = { tracker: await database.track('vault.', { prefix: true }), 'object tracker': await root.track({ recursive: true }) };
  console.log('tracks');
  await Promise.all(Object.entries(trackers).map(async ([way, changes]) => {
    for await (const { kind, key, old, value } of changes) if (/pin$/.test(key)) print(way, { kind, key, old, value });
  }));`;

/** @param shown text that proves that the output is the real one, and not a refusal */
function assertLacks(needles: readonly string[], where: string, text: string, shown = /./): void {
  const leaks = text.split('\n').filter((line) => needles.some((needle) => line.includes(needle)));
  assert.deepEqual(leaks, [], where);
  assert.ok(shown.test(text), `${where} lacks ${shown}:\n${text.slice(0, 2000)}`);
}

/** Returns the files below a folder that every user can read. */
function openFiles(place: string): string[] {
  return readdirSync(place, { withFileTypes: true }).flatMap((entry) => {
    const path = join(place, entry.name);
    if (entry.isDirectory()) return (statSync(path).mode & 0o001) === 0 ? [] : openFiles(path);
    return entry.isFile() && (statSync(path).mode & 0o004) !== 0 ? path : [];
  });
}

function commandLinesFrom(pid: number): string[] {
  return [`/proc/${pid}/cmdline`, ...childrenOf(pid).flatMap(commandLinesFrom)];
}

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

    function bodyOf(path: string, token: string): Promise<string> {
      const request = ['-sk', '--noproxy', '*', '-H', `Authorization: Bearer ${token}`];
      return new Promise((resolve) =>
        execFile('curl', [...request, `https://127.0.0.1:${ports.http}/${path}`], (_, out) => resolve(out)),
      );
    }

    function answers(token: string, status: number): Promise<void> {
      return until(async () => (await statusFor(token)) === `${status}`, `${status} for ${token}`, PATIENCE);
    }

    function assertClean(where: string, text: string, shown?: RegExp): void {
      assertLacks(needles, where, text, shown);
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
        billing {\npassword: ${secret('unowned')}\n}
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
      assert.match(
        await check(),
        /no errors\n.*no installed plugin has the section "billing".*\nexit code 0$/,
      );
    });

    it('sends an end user no field that a result does not declare', () => assertFiltered(bodyOf));

    it('sends an end user no key and no indexed value in a cursor', async () => {
      await asRoot('call', 'mail', 'meet', secret('email'), secret('born'));
      await assertOpaqueCursors(bodyOf);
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

    it('accepts a token file with the mode 644 while other users cannot enter its folder', async () => {
      mkdirSync(file('closed'), 0o700);
      writeFileSync(file('closed/tokens'), secret('in-closed-folder'));
      chmodSync(file('closed/tokens'), 0o644);
      renameSync(file('tokens'), file('tokens.aside'));
      symlinkSync(file('closed/tokens'), file('tokens'));
      await answers(secret('in-closed-folder'), 200);
      assert.match(await check(), /exit code 0$/);
      chmodSync(file('closed'), 0o755);
      assert.match(await check(), /COTERIE_E_CONFIG_CREDENTIALS[^]*exit code 3$/);
      renameSync(file('tokens.aside'), file('tokens'));
      rmSync(file('closed'), { recursive: true });
      await answers(secret('token'), 200);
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
        good.replace('password: ', 'password '),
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
        ['db get billing.password', /^\(redacted\)\n/],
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

    it('masks the section of a plugin that it lacks for a reader, in every way to read the database', async () => {
      const good = readFileSync(conf, 'utf8');
      const added = `${good}\nvault {\npin: ${secret('added')}\n}\nstats {\npin: ${secret('beside-statistics')}\n}\n`;
      const programs = [READER, 0].map((uid) => {
        const options = { uid, gid: uid, env: environment(), cwd: ROOT };
        return new MemberProgram(
          spawn(process.execPath, ['--input-type=module', '-e', READ_DATABASE], options),
        );
      });
      const allSay = (pattern: RegExp): Promise<unknown> =>
        Promise.all(programs.map((each) => each.says(pattern)));
      try {
        await allSay(/^tracks$/m);
        const steps = [
          ['add', added],
          ['modify', added.replace(secret('added'), secret('changed'))],
          ['delete', good],
        ] as const;
        for (const [kind, text] of steps) {
          writeFileSync(conf, text);
          assert.doesNotMatch(await asRoot('reload'), /unowned\./);
          for (const source of ['tracker', 'object tracker'])
            await allSay(new RegExp(`^${source} .*${kind}.*pin`, 'm'));
          if (kind === 'add')
            assertClean('stats', await asReader('db', 'tree', '--map', 'stats'), /pin.*\(redacted\)/);
        }
      } finally {
        for (const { child } of programs) child.kill();
      }
      const [reader, administrator] = programs as [MemberProgram, MemberProgram];
      assertClean('a program', reader.said, /^known .*knet/m);
      for (const way of ['get', 'iterate', 'object get', 'object keys', 'tracker', 'object tracker']) {
        assert.match(reader.said, new RegExp(`^${way} .*\\(redacted\\)`, 'm'));
        assert.match(administrator.said, new RegExp(`^${way} .*${MARKER}`, 'm'));
      }
    });

    it("masks that section also for a reader who opens root's dashboard", async () => {
      const options = { env: environment(), cwd: file('daemon') };
      const dashboard = spawn(process.execPath, [CLI, 'dashboard', '--port', '0'], options);
      try {
        const [url] = /http\S+/.exec(String(await once(dashboard.stdout, 'data')))!;
        const script = ['-e', `fetch('${url}database').then((answer) => answer.text()).then(console.log)`];
        assertClean(
          'the page of a reader',
          await run(script, READER),
          /"billing\.password"[^}]*\(redacted\)/,
        );
        assert.match(await run(script, 0), new RegExp(secret('unowned')));
      } finally {
        dashboard.kill();
      }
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
      const commandLines = commandLinesFrom(cluster.node(1).pid);
      const paths = [...openFiles(folder), ...openFiles(cluster.folder), ...commandLines];
      assert.ok(paths.includes(cluster.node(1).logFile) && commandLines.length > 2);
      for (const path of paths) assertClean(path, attempt(() => readFileSync(path, 'latin1')) ?? '', /^/);
    });
  },
);

describe('a member with a marker in every kind of secret', function () {
  this.timeout(5 * PATIENCE);
  let project: MemberProject;
  let member: MemberProgram;
  let url: string;

  const file = (name: string): string => join(project.folder, name);
  const assertClean = (where: string, text: string, shown?: RegExp): void =>
    assertLacks([MARKER], where, text, shown);
  const mail = (): object => ({
    inline: secret('inline'),
    stored_file: file('password'),
    variable_env: 'MAIL',
  });
  const call = (path: string, token: string, body?: string): Promise<Response> =>
    fetch(`${url}/${path}`, {
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(body !== undefined && { method: 'POST', body }),
    });

  /** Starts a program that joins with these options, and then runs `code`. Only its owner can read its source. */
  async function start(options: object, code = ''): Promise<MemberProgram> {
    const members = onPorts([await freeUdpPort()]);
    const all = {
      members,
      key: secret('key'),
      secondaryKey: secret('next-key'),
      folder: file('state'),
      engines: '@',
    };
    const source = `import { plugin } from './mail/plugin.js';
      process.env.MAIL = '${secret('variable')}';
      ${joining({ ...all, ...options }).replace('"@"', '[plugin]')}${code}`;
    const mask = process.umask(0o077);
    try {
      return project.start(source, (...command) => ['sh', '-c', 'umask 022 && exec "$@"', 'sh', ...command]);
    } finally {
      process.umask(mask);
    }
  }

  before(async () => {
    project = new MemberProject();
    chmodSync(project.folder, 0o755);
    writePlugin(project.folder, MAIL);
    writeFileSync(file('password'), secret('stored'), { mode: 0o600 });
    const port = await freeTcpPort();
    url = `http://127.0.0.1:${port}`;
    member = await start(
      { settings: { mail: mail(), logging: { debug: 'on' } } },
      `await member.ready;
      const { jwt } = await import('@coterie/http');
      const authenticate = jwt({ secret: '${secret('jwt')}', issuer: 'login', audience: 'mail' });
      const engines = member.http({ engines: [plugin], tokens: { full: '${secret('token')}' }, authenticate });
      const { createServer } = await import('node:http');
      const { inspect } = await import('node:util');
      createServer(async (request, response) => {
        if (request.url !== '/member') return engines(request, response);
        response.end(inspect([member, await member.health()], { depth: 6 }) + await member.metrics());
      }).listen(${port}, '127.0.0.1', () => console.log('serves'));`,
    );
    await member.says(/^serves$/m);
  });

  after(() => project?.remove());

  it('logs the usual failures without their secrets', async () => {
    const refusal = await call('mail/count', secret('wrong-token'));
    assert.equal(refusal.status, 401);
    assertClean('the refusal', await refusal.text());
    assert.ok((await call('mail/send', secret('token'), JSON.stringify([secret('row')]))).ok);
    await member.says(/no login with .*redacted/);
    assertClean('the log', member.said);
  });

  it('sends an end user no field that a result does not declare', () =>
    assertFiltered(async (path, token) => (await call(path, token)).text()));

  it('sends an end user no key and no indexed value in a cursor', async () => {
    assert.ok(
      (await call('mail/meet', secret('token'), JSON.stringify([secret('email'), secret('born')]))).ok,
    );
    await assertOpaqueCursors(async (path, token) => (await call(path, token)).text());
  });

  it('refuses the section of a plugin that it lacks, and other mistakes, without quoting a secret', async () => {
    const mistakes: [object, RegExp][] = [
      [{ settings: { mail: mail(), billing: { password: secret('unowned') } } }, /has the section "billing"/],
      [{ settings: { mail: { ...mail(), inlin: secret('misspelt') } } }, /inlin/],
      [
        { settings: { mail: { ...mail(), stored_file: secret('pasted') } } },
        /mail\.stored comes from the file/,
      ],
      [{ settings: { mail: mail() }, key: MARKER }, /key/],
    ];
    for (const [options, shown] of mistakes) {
      const mistaken = await start(
        { folder: file('other'), runDir: file('other-run'), ...options },
        'await member.close();',
      );
      assert.equal(await mistaken.ended(), 1, mistaken.said);
      assertClean(
        `${shown}`,
        mistaken.said,
        new RegExp(`COTERIE_E_[^]*${shown.source}|${shown.source}[^]*COTERIE_E_`),
      );
    }
  });

  it('shows no secret in a command, in a report, in its metrics or when it is printed', async () => {
    const commands: [string, RegExp][] = [
      ['status --json', /"quorate"/],
      ['db tree', /cluster_name/],
      ['logs --json', /no login with/],
      ['history --all --json', /"kind"/],
      ['doctor --json', /"examined"/],
      ['plugins --json', /mail/],
      ['report report.tgz', /report\.tgz/],
    ];
    for (const [command, shown] of commands)
      assertClean(command, (await project.coterie(...command.split(' '))).said, shown);
    const report = execFileSync('tar', ['-xzOf', file('report.tgz')], { maxBuffer: 2 ** 28 });
    assertClean('the report', report.toString(), /no login with/);
    assertClean('the member', await (await fetch(`${url}/member`)).text(), /ready: true[^]*coterie_/);
  });

  it('has no secret in a file that everybody can read, or in the arguments of a process', () => {
    const paths = [...openFiles(project.folder), ...commandLinesFrom(member.child.pid!)];
    assert.ok(paths.includes(file('mail/plugin.js')));
    for (const path of paths) assertClean(path, attempt(() => readFileSync(path, 'latin1')) ?? '', /^/);
  });
});
