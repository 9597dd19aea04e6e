import assert from 'node:assert/strict';
import { meetsEachMajority, most, mostVoters } from '../dist/replication/majority.js';
import { configOf } from './epoch-config.js';

function among(...nodes: readonly number[]): (node: number) => boolean {
  return (node) => nodes.includes(node);
}

describe('a majority', () => {
  const joint = configOf({ voters: [1, 2, 3], next: [3, 4, 5] });

  it('is more than half of the nodes, and no other node counts', () => {
    assert.equal(most([1, 2, 3, 4], among(1, 2, 3)), true);
    assert.equal(most([1, 2, 3, 4], among(1, 2, 5)), false);
    assert.equal(most([1, 2, 3], among(1, 2)), true);
    assert.equal(most([1, 2, 3], among(1)), false);
    assert.equal(most([], among(1)), false);
  });

  it('of the voters suffices outside joint consensus', () => {
    const config = configOf({ voters: [1, 2, 3] });
    assert.equal(mostVoters(config, among(1, 2)), true);
    assert.equal(mostVoters(config, among(1)), false);
  });

  it('of both the voters and the next voters is needed during joint consensus', () => {
    assert.equal(mostVoters(joint, among(2, 3, 4)), true);
    assert.equal(mostVoters(joint, among(1, 2, 3)), false);
    assert.equal(mostVoters(joint, among(3, 4, 5)), false);
  });

  it('cannot avoid half of the voters, but can avoid fewer', () => {
    const config = configOf({ voters: [1, 2, 3, 4] });
    assert.equal(meetsEachMajority(config, among(1, 2)), true);
    assert.equal(meetsEachMajority(config, among(1)), false);
  });

  it('of either list has to be met during joint consensus', () => {
    assert.equal(meetsEachMajority(joint, among(2, 3, 4)), true);
    assert.equal(meetsEachMajority(joint, among(2, 3)), false);
    assert.equal(meetsEachMajority(joint, among(3, 4)), false);
  });
});
