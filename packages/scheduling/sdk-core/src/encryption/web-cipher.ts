import {
  CHECK_BYTES,
  CHECK_LABEL,
  type Cipher,
  type EncryptionOptions,
  fromBase64,
  Keyring,
  NONCE_BYTES,
  NONCE_LABEL,
} from './keyring.ts';

type Bytes = Uint8Array<ArrayBuffer>;

/** `String.fromCharCode` takes a limited number of arguments. */
const SLICE_BYTES = 8_192;

/** The cipher of `reeve/http` and `reeve/outbox`, which run wherever Web Crypto does. */
class WebCipher implements Cipher {
  readonly keyId: string;
  readonly check: string;
  readonly #secret: Bytes;
  #key: ReturnType<typeof crypto.subtle.importKey> | undefined;

  constructor(keyId: string, secret: Bytes, check: string) {
    this.keyId = keyId;
    this.check = check;
    this.#secret = secret;
  }

  async encrypt(text: string, scope?: string): Promise<string> {
    const nonce =
      scope === undefined
        ? crypto.getRandomValues(new Uint8Array(NONCE_BYTES))
        : (await sign(await sign(this.#secret, NONCE_LABEL), `${scope}\0${text}`)).slice(0, NONCE_BYTES);
    const encrypted = await crypto.subtle.encrypt(this.#toAlgorithm(nonce), await this.#importKey(), toBytes(text));
    return btoa(toBinary(nonce) + toBinary(new Uint8Array(encrypted)));
  }

  async decrypt(data: string): Promise<string> {
    const bytes = fromBase64(data);
    const algorithm = this.#toAlgorithm(bytes.subarray(0, NONCE_BYTES));
    const text = await crypto.subtle.decrypt(algorithm, await this.#importKey(), bytes.subarray(NONCE_BYTES));
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(text);
  }

  #importKey(): ReturnType<typeof crypto.subtle.importKey> {
    this.#key ??= crypto.subtle.importKey('raw', this.#secret, 'AES-GCM', false, ['encrypt', 'decrypt']);
    return this.#key;
  }

  #toAlgorithm(iv: Bytes) {
    return { name: 'AES-GCM', iv, additionalData: toBytes(this.keyId) };
  }
}

/** Returns undefined if neither the option nor the environment has keys. @throws ReeveError `invalid_argument` */
export function openWebKeyring(options: EncryptionOptions | undefined): Keyring | undefined {
  return Keyring.open<Cipher>(options, async (keyId, key) => {
    const check = (await sign(key, CHECK_LABEL)).subarray(0, CHECK_BYTES);
    return new WebCipher(keyId, key, btoa(toBinary(check)));
  });
}

async function sign(secret: Bytes, text: string): Promise<Bytes> {
  const key = await crypto.subtle.importKey('raw', secret, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
  return new Uint8Array(await crypto.subtle.sign('HMAC', key, toBytes(text)));
}

function toBytes(text: string): Bytes {
  return new TextEncoder().encode(text) as Bytes;
}

function toBinary(bytes: Uint8Array): string {
  let binary = '';
  for (let at = 0; at < bytes.length; at += SLICE_BYTES)
    binary += String.fromCharCode(...bytes.subarray(at, at + SLICE_BYTES));
  return binary;
}
