export { keepEncrypted } from '../connection/session-access.ts';
export { decryptBatch, decryptRecord, decryptValue, findUnusableKey, hasCiphertext } from './decrypt.ts';
export {
  type EncryptionOptions,
  getCipher,
  KEY_BYTES,
  KEY_FILE_VARIABLE,
  KEY_ID_VARIABLE,
  type Keys,
  readKeyFile,
  requireKeyId,
} from './keyring.ts';
export { NodeCipher, type NodeKeyring, openKeyring } from './node-cipher.ts';
export { decryptPayload } from './work.ts';
