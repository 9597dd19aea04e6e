import assert from 'node:assert/strict';
import { MemberProject } from '@coterie/test-support/members/member-program';

const PROGRAM = `
import { defineEngine, use } from '@coterie/sdk/define';
const noisy = defineEngine({
  name: 'noisy',
  tables: {},
  commands: {
    loop(_, method) {
      for (;;) console[method]('in the loop');
    },
    speak() {
      for (let n = 0; n < 2000; n++) console.log('line ' + n + ' of a command');
    },
  },
});
const [member] = await join.local(1, { thread: 'program', engines: [noisy] });
const client = use(noisy, member);
for (const method of ['log', 'error', 'log', 'error']) {
  const code = await client.loop(method).catch((error) => error.code);
  console[method]('after the loop: ' + code);
}
await client.speak();
await client.close();
await member.close();`;

const FLOOD = `
import { defineEngine, use } from '@coterie/sdk/define';
const noisy = defineEngine({
  name: 'noisy',
  tables: {},
  commands: {
    loop() {
      // Buffers would not do, because a background thread frees them, which lags behind on a busy machine.
      const row = { text: 'x'.repeat(100_000) };
      for (;;) console.log(JSON.stringify(row));
    },
  },
});
const [member] = await join.local(1, { thread: 'program', engines: [noisy] });
await member.ready;
const before = process.memoryUsage.rss();
console.log(await use(noisy, member).loop().catch((error) => error.code));
console.log('grown by', (process.resourceUsage().maxRSS * 1024 - before) >> 20, 'MiB');
await member.close();`;

describe('A command that prints until its time limit stops it', function () {
  this.timeout(120_000);

  it('leaves standard output and standard error usable', async () => {
    const project = new MemberProject();
    try {
      const program = project.start(PROGRAM);
      await program.says(/line 1999 of a command/);
      assert.equal(await program.ended(), 0);
      assert.equal(program.all(/after the loop: (COTERIE_E_CALL_TIME_LIMIT)/g).length, 4);
      assert.match(program.said, /in the loop/);
      assert.match(program.said, /further output of a handler .* is dropped/);
      assert.equal(new Set(program.all(/line (\d+) of a command/g)).size, 2000);
    } finally {
      await project.remove();
    }
  });

  it('does not fill the memory of its member with large rows', async () => {
    const project = new MemberProject();
    try {
      const program = project.start(FLOOD);
      assert.equal(await program.ended(), 0);
      assert.match(program.said, /COTERIE_E_CALL_TIME_LIMIT/);
      assert.ok(Number(program.all(/grown by (-?\d+) MiB/g)[0]) < 150, program.said);
    } finally {
      await project.remove();
    }
  });
});
