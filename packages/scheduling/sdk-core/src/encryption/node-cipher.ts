import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createSecretKey,
  type KeyObject,
  randomFillSync,
} from 'node:crypto';
import { toValueJson } from '@reeve/tasks';
import { type EncryptedValue, toEncryptedValue, toTextToken } from '@reeve/tasks/encrypted';
import { toDecryptionError } from './decrypt.ts';
import {
  CHECK_BYTES,
  CHECK_LABEL,
  type Cipher,
  type EncryptionOptions,
  Keyring,
  NONCE_BYTES,
  NONCE_LABEL,
  TAG_BYTES,
} from './keyring.ts';

/** The first token of a text has this many characters, so that the text can be abbreviated without the key. */
const LEAD_LENGTH = 100;
/** The tail of a log keeps only whole tokens, and may be as short as 1 KiB. A character takes up to three bytes. */
const LOG_PIECE = /[^\n]{0,169}\n|[^\n]{1,170}/gu;
const TAG_LENGTH = { authTagLength: TAG_BYTES };

/** Filled for many nonces at once, because each call of the generator takes microseconds. */
const nonces = Buffer.allocUnsafeSlow(256 * NONCE_BYTES);
let noncesUsed = nonces.length;

/** The cipher of Node's processes. It is synchronous, because a promise for each value would cost more than the encryption. */
export class NodeCipher implements Cipher {
  readonly keyId: string;
  readonly check: string;
  readonly #key: KeyObject;
  readonly #nonceKey: KeyObject;
  readonly #associatedData: Buffer;

  constructor(keyId: string, key: Uint8Array) {
    this.keyId = keyId;
    this.check = createHmac('sha256', key).update(CHECK_LABEL).digest().toString('base64', 0, CHECK_BYTES);
    this.#key = createSecretKey(key);
    this.#nonceKey = createSecretKey(createHmac('sha256', key).update(NONCE_LABEL).digest());
    this.#associatedData = Buffer.from(keyId);
  }

  encrypt(text: string, scope?: string): string {
    const nonce = scope === undefined ? takeNonce() : this.#deriveNonce(text, scope);
    const cipher = createCipheriv('aes-256-gcm', this.#key, nonce).setAAD(this.#associatedData);
    const parts = [nonce, cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()];
    return Buffer.concat(parts).toString('base64');
  }

  decrypt(data: string): string {
    const bytes = Buffer.from(data, 'base64');
    const decipher = createDecipheriv('aes-256-gcm', this.#key, bytes.subarray(0, NONCE_BYTES), TAG_LENGTH);
    decipher.setAAD(this.#associatedData).setAuthTag(bytes.subarray(Math.max(NONCE_BYTES, bytes.length - TAG_BYTES)));
    const text = decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES));
    decipher.final();
    return text.toString();
  }

  /** @param value a stored form */
  encryptValue(value: unknown, scope?: string): EncryptedValue {
    return toEncryptedValue(this, this.encrypt(toValueJson(value) ?? 'null', scope));
  }

  /** @throws ReeveError `decryption_failed` */
  decryptValue({ key, value }: EncryptedValue): unknown {
    try {
      return JSON.parse(this.decrypt(value));
    } catch {
      throw toDecryptionError(key);
    }
  }

  encryptText(text: string): string {
    const cut = LEAD_LENGTH - Number((text.codePointAt(LEAD_LENGTH - 1) ?? 0) > 0xffff);
    return this.#toToken(text.slice(0, cut)) + this.#toToken(text.slice(cut));
  }

  /** Returns one line for each token, so that a reader can begin and end at any line. */
  encryptLog(text: string, scope?: string): string {
    return (text.match(LOG_PIECE) ?? []).map((piece) => `${this.#toToken(piece, scope)}\n`).join('');
  }

  #toToken(text: string, scope?: string): string {
    return text === '' ? '' : toTextToken(this.keyId, this.encrypt(text, scope));
  }

  #deriveNonce(text: string, scope: string): Buffer {
    return createHmac('sha256', this.#nonceKey).update(`${scope}\0`).update(text).digest().subarray(0, NONCE_BYTES);
  }
}

export type NodeKeyring = Keyring<NodeCipher>;

/** Returns undefined if neither the option nor the environment has keys. @throws ReeveError `invalid_argument` */
export function openKeyring(options: EncryptionOptions | undefined): NodeKeyring | undefined {
  return Keyring.open(options, (keyId, key) => new NodeCipher(keyId, key));
}

/** The result is valid only until the caller returns. */
function takeNonce(): Buffer {
  if (noncesUsed === nonces.length) {
    randomFillSync(nonces);
    noncesUsed = 0;
  }
  noncesUsed += NONCE_BYTES;
  return nonces.subarray(noncesUsed - NONCE_BYTES, noncesUsed);
}
