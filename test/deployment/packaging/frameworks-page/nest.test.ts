import assert from 'node:assert/strict';
import { describeWith, program } from '@coterie/test-support';
import { Project } from './project.js';
import { assertRanInChildren, reportProcess, Site } from './site.js';

const PACKAGES = '@nestjs/core@12 @nestjs/common@12 @nestjs/platform-express@12 typescript@5 @types/node@24';

describeWith([program('setpriv')], "The manual's job queue in NestJS", function () {
  this.timeout(900_000);
  let project: Project;

  before(async () => {
    project = new Project();
    project.write('package.json', { private: true });
    project.write('tsconfig.json', {
      compilerOptions: {
        ...{ module: 'nodenext', target: 'es2023', outDir: 'dist', strict: true, skipLibCheck: true },
        ...{ declaration: true, experimentalDecorators: true, emitDecoratorMetadata: true },
      },
      include: ['src'],
    });
    await project.run(`npm install ${PACKAGES}`);
    await project.addSharedFiles();
    project.copyListings('NestJS');
    reportProcess(project);
  });
  afterEach(() => project.killPrograms());
  after(() => project.remove());

  async function runsJobs(): Promise<void> {
    await project.run('npx tsc');
    const site = await new Site(project, 'node dist/main.js').start(2);
    const id = await site.add(0, 'ann');
    await site.sent(1, id);
    assertRanInChildren(site);
    await site.stopReplica(0, 'SIGTERM');
    site.startReplica(0);
    await site.ready();
    await site.sent(0, id);
    assert.doesNotMatch(site.said, /COTERIE_(E_|W_MEMBER_CODE)/);
  }

  it('runs as CommonJS, and keeps its jobs across a restart', runsJobs);

  it('runs as ES modules once the relative imports have extensions', async () => {
    await project.run(
      `npm pkg set type=module; find src -name '*.ts' | xargs sed -i -E "s|(from '\\.[^']+)'|\\1.js'|"`,
    );
    await runsJobs();
  });
});
