import type { AccessList } from '../access/access-list.ts';
import { type ByteRange, DICTIONARY_BYTES, Dictionary } from './dictionary.ts';

/** Shorter values have little to gain, and longer ones would crowd the others out of a dictionary. */
export const PACKED_BYTES = { min: 64, max: 2048 } as const;
/** A packed value starts with the number of its dictionary. */
const NUMBER_BYTES = 2;
/** One survivor keeps its whole dictionary alive, so their number is limited. */
const DICTIONARIES_MAX = 1024;
/** A dictionary with its index. */
const DICTIONARY_MEMORY_BYTES = 1.5 * DICTIONARY_BYTES;
/** A sample takes this many times its size in values that packed badly. */
const SAMPLE_PRICE = 128;

/** A dictionary, and the number of values that need it. */
interface SharedDictionary {
  readonly number: number;
  readonly dictionary: Dictionary;
  readonly scope: Scope;
  users: number;
}

/** The values that may be packed against each other. */
interface Scope {
  current: SharedDictionary | undefined;
  /** The bytes of the values that have packed badly since the last sample. */
  missedBytes: number;
}

/** The ACLs of a znode and of its parent, which decide who can write its data. */
export interface Writers {
  readonly own: AccessList;
  readonly parent: AccessList;
}

/**
 * Packs small values against samples of earlier ones, which removes what they have in common, such as the keys of JSON
 * documents (docs/internals/adr/0111).
 *
 * The memory that a value takes reveals whether it resembles a sample. So only values with the same `Writers` share a
 * dictionary, and a client cannot test guesses about data in which it has no part.
 */
export class Packer {
  readonly #scopes = new WeakMap<AccessList, WeakMap<AccessList, Scope>>();
  readonly #dictionaries: (SharedDictionary | undefined)[] = [];
  readonly #freeNumbers: number[] = [];
  readonly #packed = new DataView(new ArrayBuffer(PACKED_BYTES.max));

  /** The memory that the dictionaries take. */
  get bytes(): number {
    return (this.#dictionaries.length - this.#freeNumbers.length) * DICTIONARY_MEMORY_BYTES;
  }

  /**
   * Returns the packed form of a value, unless that saves less than an eighth. It is valid until the next call; the
   * caller stores a copy, and must `release` that.
   */
  pack(value: ByteRange, writers: Writers): ByteRange | undefined {
    const scope = this.#findScope(writers);
    const length = value.end - value.start;
    const target = { view: this.#packed, start: NUMBER_BYTES, end: length - (length >> 3) };
    let end = scope.current?.dictionary.pack(value, target) ?? 0;
    if (end === 0 || end > length / 2) {
      scope.missedBytes += length;
      if (scope.missedBytes >= SAMPLE_PRICE * length) end = this.#sample(scope, value)?.pack(value, target) ?? end;
    }
    const shared = scope.current;
    if (shared === undefined) return undefined;
    if (end === 0) return void this.#freeIfUnused(shared);
    shared.users += 1;
    this.#packed.setUint16(0, shared.number);
    return { view: this.#packed, start: 0, end };
  }

  /** Writes the value of a packed form into `target` at `at`. */
  unpack({ view, start, end }: ByteRange, target: DataView, at: number): void {
    this.#findDictionary(view, start).dictionary.unpack({ view, start: start + NUMBER_BYTES, end }, target, at);
  }

  /** Frees a dictionary with the last value that needs it. */
  release({ view, start }: ByteRange): void {
    const shared = this.#findDictionary(view, start);
    shared.users -= 1;
    this.#freeIfUnused(shared);
  }

  #freeIfUnused(shared: SharedDictionary): void {
    if (shared.users > 0) return;
    this.#dictionaries[shared.number] = undefined;
    this.#freeNumbers.push(shared.number);
    if (shared.scope.current === shared) shared.scope.current = undefined;
  }

  #findDictionary(view: DataView, at: number): SharedDictionary {
    return this.#dictionaries[view.getUint16(at)] as SharedDictionary;
  }

  #findScope({ own, parent }: Writers): Scope {
    return this.#scopes.getOrInsertComputed(parent, newScopes).getOrInsertComputed(own, newScope);
  }

  /** Adds a value to the scope's dictionary, or to a new one if that is full. Returns the dictionary that has it. */
  #sample(scope: Scope, value: ByteRange): Dictionary | undefined {
    scope.missedBytes = 0;
    if (scope.current === undefined || scope.current.dictionary.bytesLeft < value.end - value.start) {
      const number = this.#freeNumbers.pop() ?? this.#dictionaries.length;
      if (number === DICTIONARIES_MAX) return undefined;
      scope.current = { number, dictionary: new Dictionary(), scope, users: 0 };
      this.#dictionaries[number] = scope.current;
    }
    scope.current.dictionary.learn(value);
    return scope.current.dictionary;
  }
}

const newScopes = () => new WeakMap<AccessList, Scope>();
const newScope = (): Scope => ({ current: undefined, missedBytes: 0 });
