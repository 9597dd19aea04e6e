import assert from 'node:assert/strict';
import { assignedName, parseEnvironment } from '../dist/secrets/environment-file.js';

/** Each case has a file, its variables, and its doubts with their lines. */
type Case = readonly [file: string, variables: readonly string[], doubts?: string];

describe('An environment file', () => {
  const rules: Record<string, readonly Case[]> = {
    'may have comments and blank lines, with any line ends': [
      ['# a\r\n  ; b\r \nA=1\r\nB=2;#', ['A=1', 'B=2;#']],
    ],
    'may have "export" and blanks around a name': [['  export  AB = 1 \nexport C=2', ['AB=1', 'C=2']]],
    'has a line skipped that is no assignment': [
      ['A=1\nB=2\n1C=3\nd e=4', ['A=1', 'B=2'], 'skipped 3,4'],
      ['#\nA=1\ntext', ['A=1'], 'skipped 3'],
      ['A="1"\ntext', ['A=1'], 'skipped 2'],
      ['A=1\nB=x=\ntext', ['A=1', 'B=x='], 'skipped 3'],
      ['A=1\nB==x\nC=\ntext', ['A=1', 'B==x', 'C='], 'skipped 4'],
    ],
    'keeps its only variable if the skipped lines are meant as variables too': [
      ['A=1\n  export  DEBUG_2  \nexport db.user-name = 1\nb-=1\nX', ['A=1'], 'skipped 2,3,4,5'],
    ],
    'yields nothing if its only value continues without quotes': [
      ['KEY=a\nDEBUG\nmore\nAA==\nBBB=', [], 'unquoted 3'],
      ['KEY=a\nmore TEXT', [], 'unquoted 2'],
      ['KEY=a\nMORE text', [], 'unquoted 2'],
    ],
    'has a line doubted that looks like the end of base64': [
      [
        'A=1\nQQ==\naB3=\nAAAAaaaaAAa=\nAaa=\naaa3aaa=',
        ['A=1', 'QQ==', 'aB3=', 'AAAAaaaaAAa=', 'Aaa=', 'aaa3aaa='],
        'padding 2,3,4,5,6',
      ],
      ['FOO=\nfoo=\nApiKey=\naB3=1\na_QQ==\naB_3=', ['FOO=', 'foo=', 'ApiKey=', 'aB3=1', 'a_QQ==', 'aB_3=']],
    ],
    'keeps a comment behind a value as a part of it, and doubts the line': [
      [
        'A=1 #a\nB=  #b\nC="c"  # c\nD="d"#d\nE=#e',
        ['A=1 #a', 'B=#b', 'C="c"  # c', 'D="d"#d', 'E=#e'],
        'comment 1,2,3,4',
      ],
    ],
    'has the quotes of a value removed, also around several lines': [
      ['A=" a #b " \nB=\'\\$"\'\nC="c\n\n# d" # e\nD=""', ['A= a #b ', 'B=\\$"', 'C=c\n\n# d', 'D=']],
      ['A="b=c\nQQ==\n d=e\nf="', ['A=b=c\nQQ==\n d=e\nf=']],
    ],
    'keeps and doubts quotes that do not enclose the whole value': [
      [
        'A="a"b#\nB=`b\nC=\'c\'d\'\nD=d`\nE="e',
        ['A="a"b#', 'B=`b', "C='c'd'", 'D=d`', 'E="e'],
        'quotes 1,2,3,5',
      ],
      ['A="a"b"\nB=\'b', ['A="a"b"', "B='b"], 'quotes 1,2'],
    ],
    'has a quoted value doubted that takes in an assignment': [
      ['A="a\nb\nexport  BC=1"\nD="d\nE=1"', ['A=a\nb\nexport  BC=1', 'D=d\nE=1'], 'unclosed 1,4'],
    ],
    'has a backslash doubted, and taken for an escape only within double quotes': [
      ['A=\\$\nB="\\"\\$\\n"', ['A=\\$', 'B="$\\n'], 'backslash 1,2'],
    ],
  };
  for (const [rule, cases] of Object.entries(rules))
    it(rule, () => {
      for (const [file, variables, doubts = ''] of cases) {
        const read = parseEnvironment(file);
        const found = [...read.doubts].map((each) => each.join(' ')).join('; ');
        assert.deepEqual([read.variables, found], [variables, doubts], file);
      }
    });

  it('has a name shown only if the text begins with its assignment', () =>
    assert.deepEqual(['A_b1=x=y', '1A=x', 'hunter2'].map(assignedName), ['A_b1=', '', '']));
});
