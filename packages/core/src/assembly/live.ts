import { isDeepStrictEqual } from 'node:util';
import type { Configuration } from '@coterie/config';
import type { Config, ConfigurationFault, ConfiguredNode, Nodelist } from '@coterie/contract';
import { Listeners } from '../engines/listeners.js';

/** A plugin's or an engine's section of the configuration that is in force. */
export class LiveSection implements Config {
  section: Record<string, unknown>;
  present: boolean;
  secretKeys: readonly string[];
  readonly redact: (text: string) => string;
  private readonly listeners;
  private readonly validators: Listeners<{ section: Record<string, unknown>; faults: ConfigurationFault[] }>;

  constructor(
    configuration: Configuration,
    private readonly nameIn: (configuration: Configuration) => string,
    failed: (error: unknown) => void,
  ) {
    const name = nameIn(configuration);
    this.section = configuration.section(name);
    this.present = configuration.lineOf(name) > 0;
    this.secretKeys = configuration.secrets.keysOf(name);
    this.redact = configuration.secrets.redactor.text;
    this.listeners = new Listeners<Record<string, unknown>>(failed);
    this.validators = new Listeners(failed);
  }

  onReload(listener: (section: Record<string, unknown>) => void): () => void {
    return this.listeners.add(listener);
  }

  onValidate(
    validator: (section: Record<string, unknown>, refuse: (fault: ConfigurationFault) => void) => void,
  ): () => void {
    return this.validators.add(({ section, faults }) => validator(section, (fault) => faults.push(fault)));
  }

  validate(configuration: Configuration): ConfigurationFault[] {
    const faults: ConfigurationFault[] = [];
    this.validators.call({ section: configuration.section(this.nameIn(configuration)), faults });
    return faults;
  }

  reload(configuration: Configuration): void {
    const name = this.nameIn(configuration);
    const section = configuration.section(name);
    const present = configuration.lineOf(name) > 0;
    if (present === this.present && isDeepStrictEqual(section, this.section)) return;
    this.section = section;
    this.present = present;
    this.secretKeys = configuration.secrets.keysOf(name);
    this.listeners.call(section);
  }
}

/** The nodelist of the configuration that is in force. */
export class LiveNodelist implements Nodelist {
  private readonly listeners;

  constructor(
    private configuration: Configuration,
    failed: (error: unknown) => void,
  ) {
    this.listeners = new Listeners<void>(failed);
  }

  get nodes(): readonly ConfiguredNode[] {
    return this.configuration.nodes;
  }

  get local(): ConfiguredNode {
    return this.configuration.local;
  }

  onReload(listener: () => void): () => void {
    return this.listeners.add(listener);
  }

  reload(configuration: Configuration): void {
    const changed = !isDeepStrictEqual(configuration.nodes, this.configuration.nodes);
    this.configuration = configuration;
    if (changed) this.listeners.call();
  }
}
