import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { reviewUnitFiles } from '../dist/unit-file.js';

describe("The review of a project's unit file", () => {
  const unit = readFileSync(join(ROOT, 'templates/daemon/__name__.service'), 'utf8').replaceAll(
    /__\w+__/g,
    'mine',
  );
  let folder: string;
  beforeEach(() => void (folder = temporaryFolder('coterie-unit-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  function review(text: string): string[] {
    writeFileSync(join(folder, 'mine.service'), text);
    return reviewUnitFiles(folder);
  }

  it('lists missing and changed settings', () => {
    const [report] = review(unit.replace('LimitMEMLOCK', '#LimitMEMLOCK').replace('=process', '=mixed'));
    assert.deepEqual(report!.split('\n').slice(1, -1), [
      '  [Service] KillMode=process   (yours: mixed)',
      '  [Service] LimitMEMLOCK=infinity',
    ]);
  });

  it('ignores the layout, and the units of other programs', () => {
    const reformatted = unit.replace('Type=', ' Type = ').replace(' AF_INET ', ' \\\n  AF_INET ');
    assert.deepEqual(review(reformatted.replaceAll('\n', '\r\n')), []);
    assert.deepEqual(review('[Service]\nExecStart=/bin/true\n'), []);
  });
});
