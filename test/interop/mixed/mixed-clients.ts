import { dirname } from 'node:path/posix';
import { beforeAll } from '@jest/globals';
import { type Client, connect } from '@reeve/client';
import { atTestEnd, type EngineKind } from '@reeve/testkit';
import { compileCases, requireJava } from '../java/java.ts';
import { requireKazoo } from '../kazoo/kazoo.ts';
import { ClientProcess, type Library } from './client-process.ts';

/** Short, because tests wait for the sessions of killed processes to expire. */
const SESSION_MS = 3_000;
const TICK_MS = 500;

/** Setup compiles Java and starts several processes. */
export const START_MS_MAX = 120_000;

const LIBRARIES: readonly Library[] = ['curator', 'kazoo', 'reeve'];

/** One client process per library. */
export type ClientSet = Readonly<Record<Library, ClientProcess>>;

/** A server and one client per library. The fields are set before the tests start. */
export class MixedClients {
  /** A client for inspecting the tree. */
  witness!: Client;
  clients!: ClientSet;
  #address = '';
  #classes = '';
  #paths = 0;

  /** Starts an extra client on the same server, for a test to kill. */
  one(library: Library): Promise<ClientProcess> {
    return ClientProcess.start(library, { address: this.#address, sessionMs: SESSION_MS, classes: this.#classes });
  }

  /** Starts an extra set of clients on the same server, for a test to kill. */
  async another(): Promise<ClientSet> {
    const members = await Promise.all(LIBRARIES.map((library) => this.one(library)));
    return Object.fromEntries(members.map((member) => [member.library, member])) as ClientSet;
  }

  /** An unused path whose parent does not exist yet. */
  get freshPath(): string {
    this.#paths += 1;
    return `/mixed-${this.#paths}/shared`;
  }

  /**
   * Returns an unused path whose parent is persistent. kazoo checks that a parent exists and then creates the child,
   * but in between the server may delete the empty containers that Reeve and Curator create.
   */
  async preparePath(): Promise<string> {
    const path = this.freshPath;
    await this.witness.create(dirname(path), null);
    return path;
  }

  /** Creates an unused persistent path, under which kazoo can safely create znodes. */
  async createPersistentPath(): Promise<string> {
    return this.witness.create(await this.preparePath(), null);
  }

  /** Starts the server and the clients. `classes` is the directory of the compiled Java programs. */
  async startAll(start: EngineKind['start'], classes: string): Promise<void> {
    const { address } = await start({ tickMs: TICK_MS });
    this.#address = address;
    this.#classes = classes;
    this.witness = await connect({ servers: address });
    atTestEnd(() => this.witness.close());
    this.clients = await this.another();
  }
}

let compiled: Promise<string> | undefined;

/**
 * Sets up the server and clients before the tests of the enclosing `describe`.
 *
 * @throws TestkitError `not_installed` if a library is missing
 */
export function setUpMixedClients(start: EngineKind['start']): MixedClients {
  requireJava();
  requireKazoo();
  const fixture = new MixedClients();
  beforeAll(async () => {
    compiled ??= compileCases();
    await fixture.startAll(start, await compiled);
  }, START_MS_MAX);
  return fixture;
}
