import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import { Owners } from '../dist/owners/owners.js';

describe('The reason for which a plugin is not ready', () => {
  it('is redacted before it is shortened, so that no part of a secret remains', () => {
    const owners = new Owners(new ManualTime(), (text) => text.replace('hunter2', '(redacted)'));
    owners.open('pg', {} as never).setUnready(`${'.'.repeat(490)}hunter2`);
    assert.deepEqual(owners.unready, [`pg: ${'.'.repeat(490)}(redac`]);
  });

  it('is announced only if it changes, and is gone once it is withdrawn', () => {
    const owners = new Owners(new ManualTime(), (text) => text);
    const seen: unknown[] = [];
    owners.readinessChanged = () => void seen.push(owners.unready);
    const owner = owners.open('pg', {} as never);
    for (const reason of [undefined, 'down', 'down', undefined]) owner.setUnready(reason);
    assert.deepEqual(seen, [['pg: down'], []]);
  });
});
