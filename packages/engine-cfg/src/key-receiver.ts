import type { ConfigurationEditor, KeyFileEditor, NodeId } from '@coterie/sdk';
import { KeyExchange } from './key-exchange.js';
import type { KeyAnswer, KeyStep } from './reload-wire.js';

interface Rotation {
  readonly asker: NodeId;
  readonly round: number;
  readonly askersKey: string;
  readonly exchange: KeyExchange;
  readonly file: KeyFileEditor;
  key?: Uint8Array;
}

type Outcome = Pick<KeyAnswer, 'publicKey' | 'error'>;

/** What each member does in a key rotation. It takes the steps in the order of their delivery, and does not throw. */
export class KeyReceiver {
  private rotation: Rotation | undefined;
  private last: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly nodeId: NodeId,
    private readonly editor: ConfigurationEditor | undefined,
  ) {}

  take(step: KeyStep, asker: NodeId): Promise<Outcome> {
    return this.queue(() => (step.step === 'offer' ? this.begin(step, asker) : this.proceed(step, asker)));
  }

  /** The asker may have left. */
  ringChanged(): void {
    void this.queue(() => this.cancel());
  }

  private async begin({ round, publicKey = '' }: KeyStep, asker: NodeId): Promise<Outcome> {
    const { editor } = this;
    if (this.rotation !== undefined) return { error: 'another rotation is in progress' };
    if (editor === undefined) return { error: 'it has no corosync.conf' };
    // The reload would fail after the key files have changed.
    const [error] = (await editor.preview(editor.read())).errors;
    if (error !== undefined) return { error };
    const file = editor.keyFile?.();
    if (file === undefined)
      return { error: 'it does not encrypt with a key file: "coterie keygen" says how to begin' };
    const exchange = new KeyExchange();
    this.rotation = { asker, round, askersKey: publicKey, exchange, file };
    return { publicKey: exchange.publicKey };
  }

  private async proceed({ round, step, sealed }: KeyStep, asker: NodeId): Promise<Outcome> {
    const { rotation } = this;
    if (rotation?.asker !== asker || rotation.round !== round) return { error: 'the ring has changed' };
    if (step === 'cancel') return this.cancel();
    if (step === 'stage') {
      rotation.key = rotation.exchange.open(rotation.askersKey, sealed?.[this.nodeId] ?? '');
      await rotation.file.stage(rotation.key);
      return {};
    }
    if (rotation.key === undefined) return { error: 'it has not got the new key' };
    await rotation.file.install(rotation.key).finally(() => this.cancel());
    return {};
  }

  private async cancel(): Promise<Outcome> {
    const { rotation } = this;
    this.rotation = undefined;
    rotation?.key?.fill(0);
    await rotation?.file.discard();
    return {};
  }

  private queue(operation: () => Promise<Outcome>): Promise<Outcome> {
    const next = this.last.then(operation).catch((error: unknown) => ({ error: String(error) }));
    this.last = next;
    return next;
  }
}
