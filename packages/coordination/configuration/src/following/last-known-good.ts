import { createHash } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { ignoreCodes, SingleFlight } from '@reeve/base';
import { configError } from '../config-error.ts';
import type { ValueRecord } from '../model/records.ts';

const FORMAT = 1;

/** The last known values, by key. */
export type KnownValues = ReadonlyMap<string, ValueRecord>;

/**
 * A cache file of the last known values, for starting while no server is reachable. It is replaced atomically and
 * protected by a checksum.
 */
export class LastKnownGood {
  readonly #file: string;
  readonly #path: string;
  readonly #writes = new SingleFlight(() => this.#replace());
  #wanted: KnownValues = new Map();

  /** @param path the configuration's root znode, stored in the file to detect a cache of another configuration */
  constructor(file: string, path: string) {
    this.#file = file;
    this.#path = path;
  }

  /** Returns the cached values, or `undefined` if there is no file. @throws ConfigError `record_unreadable` */
  async read(): Promise<KnownValues | undefined> {
    const text = await readFile(this.#file, 'utf8').catch(ignoreCodes('ENOENT'));
    if (text === undefined) return undefined;
    const end = text.indexOf('\n');
    const body = text.slice(end + 1);
    if (text.slice(0, end) !== `reeve-config ${FORMAT} ${checksum(body)}`) throw this.#unreadable('checksum mismatch');
    const { path, values } = JSON.parse(body) as FileBody;
    if (path !== this.#path) throw this.#unreadable(`the file belongs to the configuration at ${path}`);
    return new Map(values.map(([key, value, version]) => [key, { value, version }]));
  }

  /** Writes the values. Calls made during a write are coalesced, and only the latest values are written next. */
  write(values: KnownValues): Promise<void> {
    this.#wanted = values;
    return this.#writes.run();
  }

  async #replace(): Promise<void> {
    const values = [...this.#wanted].map(([key, { value, version }]) => [key, value, version] as const);
    const body = JSON.stringify({ path: this.#path, values } satisfies FileBody);
    const fresh = `${this.#file}.${process.pid}.new`;
    await writeFile(fresh, `reeve-config ${FORMAT} ${checksum(body)}\n${body}`, { mode: 0o600, flush: true });
    await rename(fresh, this.#file);
  }

  #unreadable(reason: string) {
    return configError({ code: 'record_unreadable', path: this.#file, reason });
  }
}

interface FileBody {
  readonly path: string;
  readonly values: readonly (readonly [string, ValueRecord['value'], number])[];
}

function checksum(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
