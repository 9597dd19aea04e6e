import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describeWith, oneOf, program, ROOT, until } from '@coterie/test-support';
import { copyCheckout } from '@coterie/test-support/projects/checkout';
import { memoryFolder } from '@coterie/test-support/projects/memory';
import { packageFile, packExample } from '../install/packages.js';
import { freshlyCached, lookUp } from './dns.js';
import { IMAGE_NEEDS, Images } from './images.js';
import { KUBERNETES_NEEDS, Kubernetes } from './kubernetes.js';
import { pool } from './pool.js';
import { PAUSE_IMAGE } from './settings.js';
import { Shop, commandsIn, recipe } from './shop.js';

const IMAGE = 'shop:0.1.0';
const PATIENCE = 120_000;
const POLL_MS = 500;
const PAYMENTS = 'http.createServer((_, response) => response.end()).listen(8080)';

describeWith([...KUBERNETES_NEEDS, ...IMAGE_NEEDS, program('curl')], 'On Kubernetes', function () {
  this.timeout(900_000);
  /** The commands of the README write into the example's folder, so this is in a copy of the checkout. */
  let example: string;
  let images: Images;
  let cluster: Kubernetes;

  before(async () => {
    const copy = memoryFolder('coterie-copy-');
    copyCheckout(copy, 'dist', 'node_modules');
    example = join(copy, 'examples/shop');
    images = await Images.withBases();
    // Kubernetes starts while the image is built.
    cluster = new Kubernetes();
    await images.type(recipe('Deploy')[0]!, example);
    await cluster.ready();
    for (const name of [PAUSE_IMAGE, IMAGE]) await cluster.load(await images.save(name));
  });

  afterEach(async function () {
    if (this.currentTest?.state === 'failed') console.log(await cluster.describePods());
  });

  after(async () => {
    await cluster?.stop();
    images?.remove();
    if (example) rmSync(join(example, '../..'), { recursive: true });
  });

  // The shop stays until the end, because mocha runs a nested suite last.
  describe('the shop, by the commands of its README,', () => {
    let shop: Shop;
    const [scaleUp, fiveVoters, threeVoters] = recipe('Scale') as [string, string, string];
    const type = (commands: string): Promise<string> => cluster.type(commands, example);
    const inPod = (ordinal: number, command: string): Promise<string> =>
      type(`kubectl exec shop-${ordinal} -- ${command}`);
    const orderAt = async (ordinal: number): Promise<string> =>
      /[\da-f-]{36}/.exec(await inPod(ordinal, 'coterie call shop order tea 1'))![0];
    const gone = (...ordinals: number[]): Promise<string> =>
      type(`kubectl wait --timeout 2m --for delete ${ordinals.map((n) => `pod/shop-${n}`).join(' ')}`);

    async function assertVoters(voters: string, replicas: number): Promise<void> {
      assert.match(
        await inPod(0, 'coterie db get runtime.services.shop.voters'),
        new RegExp(`(^|= )${voters}\n$`),
      );
      const count = voters.split(' ').length;
      const status = await inPod(0, 'coterie status');
      assert.match(status, new RegExp(`${replicas} of ${replicas} nodes`));
      assert.match(status, new RegExp(`${count} of ${count} votes, ${(count + 1) / 2} needed`));
      assert.doesNotMatch(status, /nodelist/);
    }

    before(async () => {
      await type(`kubectl run payments --image ${IMAGE} --command -- node --eval '${PAYMENTS}'
kubectl expose pod payments --port 80 --target-port 8080
kubectl label namespace default pod-security.kubernetes.io/enforce=restricted`);
      shop = await Shop.deploy(cluster);
    });

    it('has a doctor that checks the member', async () => {
      const report = await inPod(1, 'coterie doctor');
      assert.match(report, /^ok +member$/m);
      assert.doesNotMatch(report, /corosync\.conf/);
    });

    oneOf('operations on Kubernetes', (variant) => {
      variant('scales up and down without another list', () =>
        shop.servesDuring(async () => {
          // The second time, the non-voters have outdated volumes.
          for (let round = 0; round < 2; round++) {
            await type(scaleUp);
            await assertVoters('1 2 3', 5);
            shop.orders.push(await orderAt(4));
            await type('kubectl scale sts/shop --replicas 3');
            await gone(3, 4);
            await assertVoters('1 2 3', 3);
          }
        }),
      );

      variant('has a new pod ready while DNS still has the address of the old one', () =>
        shop.servesDuring(async () => {
          await freshlyCached(cluster, 'shop-1.shop');
          await type(`kubectl delete pod shop-1
kubectl wait --for create pod/shop-1
kubectl wait --timeout 2m --for condition=Ready pod/shop-1`);
          const [record] = await lookUp(cluster, 'shop-1.shop');
          assert.notEqual(record!.address, await type('kubectl get pod shop-1 -o jsonpath={.status.podIP}'));
        }),
      );

      variant('changes from three voters to five and back', () =>
        shop.servesDuring(async () => {
          await type(scaleUp + fiveVoters);
          await assertVoters('1 2 3 4 5', 5);
          await type(threeVoters);
          await gone(3, 4);
          await assertVoters('1 2 3', 3);
        }),
      );

      variant('rotates its key', async () => {
        const keys = (): Promise<string> => inPod(2, 'printenv SHOP_KEY');
        const before = await keys();
        await shop.servesDuring(() => type(recipe('Rotate the key')[0]!));
        assert.notEqual(await keys(), before);
        assert.equal(await inPod(2, 'printenv SHOP_SECONDARY_KEY'), '\n');
      });

      variant('keeps serving beside a busy neighbour', async () => {
        const spin =
          'for i in $(seq $((8 * $(nproc)))); do timeout 20 sh -c "while :; do :; done" & done; wait';
        const container = {
          name: 'busy',
          image: IMAGE,
          command: ['bash', '-c', spin],
          resources: { requests: { cpu: '500m' } },
        };
        const metadata = { name: 'busy', namespace: 'kube-public' };
        await shop.servesDuring(async () => {
          await cluster.apply({
            apiVersion: 'v1',
            kind: 'Pod',
            metadata,
            spec: { containers: [container], restartPolicy: 'Never' },
          });
          await type(
            'kubectl wait -n kube-public --timeout 2m --for jsonpath={.status.phase}=Succeeded pod/busy',
          );
        });
      });

      variant('comes back with three replicas after all five have stopped', async () => {
        await shop.servesDuring(() => type(scaleUp));
        await type('kubectl scale sts/shop --replicas 0');
        await gone(0, 1, 2, 3, 4);
        await type('kubectl scale sts/shop --replicas 3; kubectl rollout status --timeout 2m sts/shop');
        assert.deepEqual(await shop.missing(shop.orders), []);
      });

      variant('is backed up under traffic and restored, and scales afterwards', async () => {
        const [backUp, restore] = recipe('Back up and restore') as [string, string];
        await shop.servesDuring(() => type(scaleUp));
        const saved = [...shop.orders];
        await shop.servesDuring(() => type(backUp));
        const later = await orderAt(0);
        assert.equal(await inPod(0, `sh -c 'ls /tmp | grep -c backup || true'`), '0\n');

        await type(restore);
        assert.deepEqual(await shop.missing([...saved, later]), [later]);
        shop.orders = saved;
        await shop.servesDuring(() => type(scaleUp));
      });
    });
  });

  oneOf('other workloads on Kubernetes', (variant) => {
    variant('replicas with "discover" are ready before DNS has them', async () => {
      let log = '';
      const ready = (id: number): Promise<void> =>
        until(
          async () =>
            (log = await cluster.type('kubectl logs -l app=pool || true')).includes(`ready as ${id}\n`),
          () => `replica ${id} in:\n${log}`,
          PATIENCE,
          POLL_MS,
        );
      await cluster.apply(...pool(IMAGE));
      for (const id of [1, 2, 3]) await ready(id);
      await freshlyCached(cluster, 'pool');
      await cluster.type('kubectl scale deployment/pool --replicas 4');
      await ready(1001);
      assert.equal((await lookUp(cluster, 'pool')).length, 3);
      await cluster.type('kubectl delete deployment/pool --cascade=foreground');
    });

    variant("the daemon's image takes an engine as the manual says", async () => {
      const [image, withPlugins] = commandsIn('docs/operating/installing.md', 'In a container') as [
        string,
        string,
      ];
      const [build] = /^docker build .*/m.exec(image)!;
      const tarballs = join(cluster.folder, 'tarballs');
      const packages = join(cluster.folder, 'packages');
      for (const folder of [tarballs, packages]) mkdirSync(folder);
      for (const file of ['coterie', 'coterie-node'].map((name) => packageFile('deb', name)))
        copyFileSync(file, join(packages, basename(file)));
      await images.type(build.replace('build/packages', packages), ROOT);
      packExample('limiter', tarballs);
      await images.type(withPlugins.replace('../tarballs', tarballs), ROOT);
      await cluster.load(await images.save('my-coterie:latest'));
      await cluster.type(`kubectl run daemon --image my-coterie --image-pull-policy Never --labels app=daemon
kubectl wait --timeout 2m --for condition=Ready pod/daemon`);
      const take = (): Promise<string> =>
        cluster.type('kubectl exec daemon -- coterie call limiter take ann 1 600000 2>&1 || true');
      let answer = '';
      await until(
        async () => (answer = await take()) === 'true\n',
        () => answer,
        PATIENCE,
        POLL_MS,
      );
      assert.equal(await take(), 'false\n');
      await cluster.type('kubectl delete pod daemon');
    });
  });
});
