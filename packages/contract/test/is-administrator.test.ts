import assert from 'node:assert/strict';
import { isAdministrator } from '../dist/system/is-administrator.js';

describe('The administrators of a node', () => {
  const { getuid } = process;
  afterEach(() => Object.assign(process, { getuid }));

  const administrators = (): number[] => [-2, -1, 0, 1, 1000, 1001].filter((uid) => isAdministrator({ uid }));

  it("are root, the daemon's user, and a user whom the socket's permissions have admitted", () => {
    process.getuid = () => 1000;
    assert.deepEqual(administrators(), [-1, 0, 1000]);
  });

  it('include no other user on a system that does not report the user of the daemon', () => {
    Object.assign(process, { getuid: undefined });
    assert.deepEqual(administrators(), [-1, 0]);
  });
});
