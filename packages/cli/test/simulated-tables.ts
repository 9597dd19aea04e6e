import { Readable } from 'node:stream';
import { empty, type Client } from '@coterie/sdk';
import { EngineAdmin, EngineInspector, type EngineDefinition } from '@coterie/sdk/define';
import { StreamServer } from '@coterie/test-support';
import { cluster, type SimulatedClient, type SimulatedCluster } from '@coterie/testkit';
import { CellMeanings } from '../dist/data/cell-meanings.js';
import { namedTypesOf } from '../dist/data/conversion.js';
import { importFile, type FileImportOptions, type ImportResult } from '../dist/data/file-import.js';
import { KindCheck } from '../dist/data/kind-check.js';

export type ImportFlags = FileImportOptions['flags'] & {
  readonly type?: string[];
  readonly treat?: string[];
};

const bytesOf = ({ buffer, byteOffset, byteLength }: DataView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** The real clients of the data commands, connected to an engine on a simulated node. */
export class SimulatedTables {
  admin!: EngineAdmin;
  /** The warnings of the last import. */
  warnings: string[] = [];
  private inspector!: EngineInspector;

  private constructor(
    private readonly engine: string,
    private readonly node: SimulatedCluster,
    private readonly server: StreamServer,
  ) {}

  static async start(engine: EngineDefinition): Promise<SimulatedTables> {
    const node = cluster({ nodes: 1, plugins: [engine] });
    node.start();
    await node.settled();
    const programs = new Map<Client, SimulatedClient>();
    const server = await StreamServer.start({
      nodeId: 1,
      connect(client, service) {
        const program = node.node(1).connect(service);
        program.onFrame = ({ kind, id, error, body }) =>
          kind === 'event'
            ? client.dispatch(id, empty, undefined, bytesOf(body))
            : client.respond(id, error, empty, undefined, bytesOf(body));
        programs.set(client, program);
        return true;
      },
      request: (client, id, body) => programs.get(client)!.request(id, empty, undefined, bytesOf(body)),
      disconnect: (client) => programs.get(client)!.disconnect(),
    });
    const tables = new SimulatedTables(engine.name, node, server);
    const daemon = { runDir: server.runDir };
    tables.admin = await tables.drive(() => EngineAdmin.connect(engine, daemon));
    tables.inspector = await tables.drive(() => EngineInspector.connect(engine, daemon));
    return tables;
  }

  /** Runs the simulation until the work has ended. */
  async drive<T>(work: () => Promise<T>): Promise<T> {
    let hasEnded = false;
    const result = work().finally(() => (hasEnded = true));
    result.catch(() => undefined);
    while (!hasEnded) await this.node.run(1);
    return result;
  }

  /** Does what `coterie import` does once it has parsed its flags. */
  import(table: string, text: string, flags: ImportFlags = {}): Promise<ImportResult['counts']> {
    this.warnings = [];
    return this.drive(async () => {
      const chunks = Readable.from([Buffer.from(text)]);
      const { counts } = await importFile(this.admin, {
        engine: this.engine,
        table,
        input: { name: 'f', chunks, share: () => undefined, [Symbol.asyncDispose]: async () => undefined },
        kinds: await KindCheck.of(this.inspector, this.admin, table),
        namedTypes: namedTypesOf(flags.type ?? []),
        meanings: new CellMeanings(flags.treat),
        warn: (message) => this.warnings.push(message),
        flags,
      });
      return counts;
    });
  }

  /** Returns the rows in the order of their keys. */
  async rows(table: string): Promise<unknown[]> {
    return (await this.drive(() => this.stored(table))).map(({ row }) => row);
  }

  clear(table: string): Promise<unknown> {
    return this.drive(async () => {
      const keys = (await this.stored(table)).map(({ key }) => key);
      return this.admin.amend(table, keys, [], 'delete');
    });
  }

  async stop(): Promise<void> {
    await this.drive(() =>
      Promise.all([this.admin, this.inspector].map((each) => each[Symbol.asyncDispose]())),
    );
    await this.server[Symbol.asyncDispose]();
  }

  private async stored(table: string): Promise<{ key: unknown; row: unknown }[]> {
    const rows = [];
    for await (const batch of (await this.admin.snapshot(table)).batches) rows.push(...batch);
    return rows;
  }
}
