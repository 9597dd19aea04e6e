import { Redactor } from '@coterie/contract/host';
import type { LoadInput } from '../configuration.js';
import type { HiddenSetting } from './resolve.js';
import { hasSecrets, hasVariables } from './schema-cursor.js';

/** The sections whose schemas have a secret setting, whether it is set or not. */
export function secretSections({ pluginSchemas }: Pick<LoadInput, 'pluginSchemas'>): string[] {
  return [...pluginSchemas].flatMap(([name, schema]) => (hasSecrets(schema) ? name : []));
}

/** The sections whose schemas have neither a secret setting nor environment variables. */
export function harmlessSections({ pluginSchemas }: Pick<LoadInput, 'pluginSchemas'>): string[] {
  return [...pluginSchemas].flatMap(([name, schema]) =>
    hasSecrets(schema) || hasVariables(schema) ? [] : name,
  );
}

/** What a configuration knows about its hidden settings. Their values are not properties of it. */
export class Secrets {
  readonly #hidden: readonly HiddenSetting[];

  /**
   * @param sections see {@link secretSections}
   * @param harmless see {@link harmlessSections}
   */
  constructor(
    readonly sections: readonly string[],
    readonly harmless: readonly string[],
    hidden: readonly HiddenSetting[],
    readonly redactor: Redactor = new Redactor(
      hidden.flatMap(({ isSecret, value }) => (isSecret && value) || []),
    ),
  ) {
    this.#hidden = hidden;
  }

  /** The keys of a section that hold a secret, or a subsection with one. */
  keysOf(section: string): string[] {
    const own = this.#hidden.filter(({ path, isSecret }) => isSecret && path[0] === section);
    return [...new Set(own.flatMap(({ path }) => path[1] ?? []))];
  }

  /** The secrets after a reload. A node keeps one redactor, which its log and its database hold on to. */
  after(old: Secrets): Secrets {
    return new Secrets(this.sections, this.harmless, this.#hidden, old.redactor.absorb(this.redactor));
  }

  /** The names of the hidden settings that differ. */
  changedSince(old: Secrets): string[] {
    const [before, now] = [old.#byName(), this.#byName()];
    return [...before.keys(), ...now.keys()].filter((name) => before.get(name) !== now.get(name));
  }

  #byName(): Map<string, string> {
    const values = new Map<string, string>();
    for (const { path, value } of this.#hidden) {
      const name = path.join('.');
      values.set(name, (values.get(name) ?? '') + JSON.stringify(value));
    }
    return values;
  }
}
