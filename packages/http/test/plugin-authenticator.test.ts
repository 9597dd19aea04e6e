import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { PluginAnswers } from '../dist/daemon/plugin-answers.js';
import { PluginQuestions } from '../dist/daemon/plugin-questions.js';
import type { Answer, Question } from '../dist/daemon/settings.js';
import { requestWith } from './requests.js';

const turn = (): Promise<void> => new Promise(setImmediate);

describe("The requests for a plugin's Authenticator", () => {
  afterEach(() => mock.reset());

  describe('that does not answer', () => {
    let sent: Question[];
    let questions: PluginQuestions;
    const ask = (count: number): Promise<unknown>[] =>
      Array.from({ length: count }, () => questions.authenticate(requestWith()).catch(String));

    beforeEach(() => {
      mock.timers.enable({ apis: ['setTimeout'] });
      sent = [];
      questions = new PluginQuestions((question) => sent.push(question));
    });

    it('fail after 10 s, and reach the function at a rate of 16 in 10 s', async () => {
      const results: Promise<unknown>[] = [];
      for (let second = 0; second < 25; second++) {
        results.push(...ask(100));
        mock.timers.tick(1000);
      }
      assert.equal(sent.length, 3 * 16);
      mock.timers.tick(10_000);
      assert.deepEqual(new Set(await Promise.all(results)), new Set(['Error: no answer within 10000 ms']));
    });

    it('do not pass a late answer to another request, or keep it from being asked', async () => {
      void ask(16);
      mock.timers.tick(10_000);
      const [next] = ask(1);
      questions.answered({ id: sent[0]!.id, user: '{"id":"late"}' });
      questions.answered({ id: sent[16]!.id, user: '{"id":"ada"}' });
      assert.deepEqual(await next, { id: 'ada' });
    });
  });

  async function answersOf(authenticate: () => unknown): Promise<Answer[]> {
    const sent: Answer[] = [];
    const answers = new PluginAnswers({ plugin: 'keys', authenticate }, (answer) => sent.push(answer));
    for (const id of [1, 2]) answers.ask({ kind: 'question', id, request: { headers: {} } });
    while (sent.length < 2) await turn();
    return sent;
  }

  it('get their own users although the function reuses one object', async () => {
    mock.method(performance, 'now', () => 0);
    const [user, ids] = [{ id: '' }, ['ann', 'bob']];
    assert.deepEqual(await answersOf(() => Object.assign(user, { id: ids.shift() })), [
      { id: 1, user: '{"id":"ann"}' },
      { id: 2, user: '{"id":"bob"}' },
    ]);
  });

  it('accept an instance of a class, unless the class has a getter', async () => {
    class User {
      id = 'ann';
    }
    class Member extends User {
      get isBanned(): boolean {
        return this.id === 'ann';
      }
    }
    const users = [new User(), new Member()];
    assert.deepEqual(await answersOf(() => users.shift()), [
      { id: 1, user: '{"id":"ann"}' },
      {
        id: 2,
        invalid: 'the identity would lose isBanned, which is a getter or inherited: return a plain object',
      },
    ]);
  });

  it('reach an asynchronous function one by one, until it has answered 16 of them in a row quickly', async () => {
    mock.timers.enable({ apis: ['setTimeout'] });
    let now = 0;
    mock.method(performance, 'now', () => now);
    const lookups: (() => void)[] = [];
    const authenticate = (): Promise<void> => new Promise((resolve) => lookups.push(resolve));
    const answers = new PluginAnswers({ plugin: 'keys', authenticate }, () => undefined);
    /** Asks 16 questions whose answers take so long, and returns how many of them began without a pause. */
    const burst = async (answerMs: number): Promise<number> => {
      for (let id = 0; id < 16; id++) answers.ask({ kind: 'question', id, request: { headers: {} } });
      await turn();
      const together = lookups.length;
      for (let count = 0; count < 16; count++) mock.timers.tick(2);
      assert.equal(lookups.length, 16);
      now += answerMs;
      for (const end of lookups.splice(0)) end();
      await turn();
      return together;
    };
    const counts: number[] = [];
    for (const answerMs of [1, 100, 100, 1, 1]) counts.push(await burst(answerMs));
    assert.deepEqual(counts, [1, 16, 1, 1, 16]);
  });

  for (const [costMs, expected] of [
    [0, [3, 3, 3]],
    [1, [1, 2, 3]],
  ] as const)
    it(`are answered ${costMs === 0 ? 'together if they are quick' : 'in separate turns of the event loop if they are slow'}`, async () => {
      let [now, calls] = [0, 0];
      mock.method(performance, 'now', () => now);
      const authenticate = (): void => void ((now += costMs), calls++);
      const answers = new PluginAnswers({ plugin: 'keys', authenticate }, () => undefined);
      for (const id of [1, 2, 3]) answers.ask({ kind: 'question', id, request: { headers: {} } });
      assert.equal(calls, 0);
      const afterTurn = (): Promise<number> => turn().then(() => calls);
      assert.deepEqual([await afterTurn(), await afterTurn(), await afterTurn()], expected);
    });
});
