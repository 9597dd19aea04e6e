import { createInterface } from 'node:readline/promises';
import { CoterieError } from '@coterie/sdk';
import { serviceOf } from '@coterie/sdk/define';
import { faultOfName } from './names.js';
import { KINDS, isService, type Kind, type Wishes } from './project.js';

/** Asks the user a question. An empty answer stands for the suggestion. */
export type Asker = (question: string, suggestion: string) => Promise<string>;

/** The choices that the user has already made. The others are asked for, or get a default if there is no terminal. */
export type Wanted = Partial<Wishes> & { readonly yes?: boolean | undefined };

/**
 * Completes the choices with questions on the terminal. An invalid answer is asked for again.
 * @throws CoterieError COTERIE_E_USAGE if kind or name are missing and there is no terminal
 */
export async function askFor(wanted: Wanted, ask: Asker | undefined = terminal()): Promise<Wishes> {
  const question = wanted.yes ? undefined : ask;
  const kind = wanted.kind ?? (await choose(question));
  const packageName = wanted.packageName ?? (await chooseName(question, kind, wanted.lowLevel));
  const { directory, encrypt, lowLevel } = wanted;
  // Callers of the short form use its name, so its number is no reason to begin a dialogue.
  const numbered = kind === 'engine' && (lowLevel === true || wanted.packageName === undefined);
  const isValid = faultOfName({ kind, packageName, lowLevel }) === undefined;
  const service =
    wanted.service ?? (numbered && isValid ? await chooseService(question, packageName) : undefined);
  return { kind, packageName, service, directory, encrypt, lowLevel };
}

async function choose(ask: Asker | undefined): Promise<Kind> {
  if (ask === undefined) throw missing(`the project type (${KINDS.join(', ')})`);
  for (;;) {
    const answer = await ask(`Project type (${KINDS.join(', ')}):`, 'engine');
    const kind = KINDS.find((each) => each === answer);
    if (kind !== undefined) return kind;
  }
}

async function chooseName(
  ask: Asker | undefined,
  kind: Kind,
  lowLevel: boolean | undefined,
): Promise<string> {
  if (ask === undefined) throw missing(`the name of the ${kind}`);
  for (let question = 'Package name:'; ;) {
    const packageName = await ask(question, `my-${kind}`);
    const fault = faultOfName({ kind, packageName, lowLevel });
    if (fault === undefined) return packageName;
    question = `${fault}\nPackage name:`;
  }
}

async function chooseService(ask: Asker | undefined, packageName: string): Promise<number | undefined> {
  if (ask === undefined) return undefined;
  for (;;) {
    const answer = Number(await ask('Service number (1024 to 65535):', `${serviceOf(packageName)}`));
    if (isService(answer)) return answer;
  }
}

function missing(what: string): CoterieError {
  return new CoterieError('COTERIE_E_USAGE', `specify ${what}: there is no terminal for a prompt`);
}

/** Returns undefined if there is no terminal. */
function terminal(): Asker | undefined {
  if (!process.stdin.isTTY || !process.stdout.isTTY) return undefined;
  return async (question, suggestion) => {
    const dialogue = createInterface({ input: process.stdin, output: process.stdout });
    dialogue.once('close', interrupt);
    try {
      return (await dialogue.question(`${question} [${suggestion}] `)).trim() || suggestion;
    } finally {
      dialogue.off('close', interrupt);
      dialogue.close();
    }
  };
}

/**
 * Ends the program after Ctrl-C or Ctrl-D at a question, as Ctrl-C does elsewhere. Otherwise the user would see an
 * error.
 */
function interrupt(): void {
  process.stdout.write('\n');
  process.kill(process.pid, 'SIGINT');
}
