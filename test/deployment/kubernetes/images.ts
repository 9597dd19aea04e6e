import { execFile, execFileSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { type Need, program, ROOT } from '@coterie/test-support';
import { keyOfFiles } from '@coterie/test-support/projects/checkout';
import { memoryFolder } from '@coterie/test-support/projects/memory';
import { cached, shared } from '@coterie/test-support/projects/shared';
import { archiveOf } from '../install/system.js';
import { PAUSE_IMAGE } from './settings.js';

export const IMAGE_NEEDS: readonly Need[] = ['buildah', 'debootstrap', 'dpkg-deb'].map(program);

/** The stage of bases.Containerfile that stands in for each image. */
const BASES = {
  pause: PAUSE_IMAGE,
  debian: 'docker.io/library/debian:13-slim',
  node: 'docker.io/library/node:24-slim',
};

/** What the slim images lack too. Each byte of a base is copied and hashed several times. */
const UNNEEDED = ['./var/cache/apt', './var/lib/apt/lists', './usr/share/doc', './usr/share/locale'];

/** Options of tar. overlayfs marks opaque folders with extended attributes. */
const ATTRIBUTES = '--numeric-owner --xattrs --xattrs-include="*"';

const output = (command: string): string => execFileSync('sh', ['-c', command], { encoding: 'utf8' }).trim();

/** A store of images. Its `docker build` is buildah, which needs no daemon. */
export class Images {
  private readonly folder = memoryFolder('coterie-images-');

  /** Returns a store that has the base images. They are built once, and copied from a shared archive. */
  static async withBases(): Promise<Images> {
    const images = new Images();
    const sources = keyOfFiles(/^(packaging\/coterie-node\/|test\/deployment\/kubernetes\/(bases|images)\.)/);
    const inputs = [
      archiveOf('trixie'),
      output('npm --version; buildah --version'),
      process.env['COTERIE_NODE_SOURCE'],
    ];
    const bases = await shared(cached('bases', sources, inputs), async (draft) => {
      await images.buildBases();
      await images.type(
        `tar -c ${ATTRIBUTES} -f "${draft}/storage.tar" storage; rm -r storage run`,
        images.folder,
      );
    });
    await images.type(`tar -x ${ATTRIBUTES} -f "${bases}/storage.tar"`, images.folder);
    return images;
  }

  private constructor() {
    const { folder } = this;
    // npm in a build reaches the registry as that of this machine does, and shares its cache.
    const certificates = process.env['NODE_EXTRA_CA_CERTS'];
    const settings = [`registry=${output('npm config get registry')}`, 'prefer-offline=true', 'audit=false'];
    writeFileSync(
      join(folder, 'npmrc'),
      [...settings, ...(certificates ? ['cafile=/ca.pem'] : [])].join('\n'),
    );
    symlinkSync(output('npm config get cache'), join(folder, 'cache'));
    mkdirSync(join(folder, 'bin'));
    const script = `#!/bin/sh
here=$(dirname "$0")/.. command=$1
shift
[ "$command" != build ] || set -- --isolation chroot --pull-never --volume "$here/npmrc:/root/.npmrc:ro" \\
  --volume "$here/cache:/root/.npm" \${NODE_EXTRA_CA_CERTS:+--volume "$NODE_EXTRA_CA_CERTS:/ca.pem:ro"} "$@"
exec unshare --mount buildah --root "$here/storage" --runroot "$here/run" --storage-driver overlay "$command" "$@"
`;
    writeFileSync(join(folder, 'bin/docker'), script, { mode: 0o755 });
  }

  private async buildBases(): Promise<void> {
    const context = join(this.folder, 'context');
    mkdirSync(context);
    await this.type(`tar --delete ${UNNEEDED.join(' ')} <"${archiveOf('trixie')}" >debian.tar`, context);
    copyFileSync(output('command -v catatonit'), join(context, 'catatonit'));
    cpSync(join(realpathSync(output('command -v npm')), '../..'), join(context, 'npm'), { recursive: true });
    process.env['COTERIE_NODE_SOURCE'] ??= 'conda-forge';
    const { default: nodejs } = (await import(
      pathToFileURL(join(ROOT, 'packaging/coterie-node/package.mjs')).href
    )) as {
      default: { install(folder: string, target: { architecture: string }): void };
    };
    nodejs.install(this.folder, { architecture: process.arch });
    renameSync(join(this.folder, 'usr/lib/coterie'), join(context, 'node'));
    copyFileSync(
      join(ROOT, 'test/deployment/kubernetes/bases.Containerfile'),
      join(context, 'Containerfile'),
    );
    for (const [stage, name] of Object.entries(BASES))
      await this.type(`docker build --layers --target ${stage} --tag ${name} .`, context);
    rmSync(context, { recursive: true });
  }

  /** Runs commands in bash. */
  async type(commands: string, cwd: string): Promise<void> {
    const env = { ...process.env, PATH: `${join(this.folder, 'bin')}${delimiter}${process.env['PATH']}` };
    await promisify(execFile)('bash', ['-ec', commands], { cwd, env, maxBuffer: 1 << 26 });
  }

  /** Returns the path of an archive with the image. It lasts until the next call. */
  async save(name: string): Promise<string> {
    await this.type(
      `rm -f image.tar; docker push --quiet ${name} docker-archive:image.tar:${name}`,
      this.folder,
    );
    return join(this.folder, 'image.tar');
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
