export { keepEncrypted } from '../connection/session-access.ts';
export { decryptRecord, findUnusableKey, hasCiphertext } from './decrypt.ts';
export {
  type EncryptionOptions,
  KEY_BYTES,
  KEY_FILE_VARIABLE,
  type Keys,
  readKeyFile,
  requireKeyId,
} from './keyring.ts';
export { NodeCipher, type NodeKeyring, openKeyring } from './node-cipher.ts';
