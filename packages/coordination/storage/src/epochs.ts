import { closeSync, constants, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { codeOf, invariant } from '@reeve/base';
import { EPOCHS_FILE } from './file-names.ts';
import { StorageError } from './storage-error.ts';

const VERSION = 1;
const PATTERN = /^(reeve epochs 1\nacceptedEpoch=(\d{1,16})\ncurrentEpoch=(\d{1,16})\n)crc32=([0-9a-f]{8})\n$/;

/** The durable election state of an ensemble member, named as in ZooKeeper. */
export interface Epochs {
  /** The highest epoch promised to a leader. The member never follows an older one. */
  readonly acceptedEpoch: number;
  /** The epoch of the last leader that this member synchronized with. At most `acceptedEpoch`. */
  readonly currentEpoch: number;
}

/** The file system interface for epochs. It is synchronous, because nothing may proceed until they are durable. */
export interface EpochDisk {
  /** Returns the file's text, or `undefined` if it does not exist. */
  read(path: string): string | undefined;
  /** Creates or replaces a file, and syncs it. */
  write(path: string, text: string): void;
  rename(from: string, to: string): void;
  /** Makes the creations and renames in `directory` durable. */
  syncDirectory(directory: string): void;
}

/** The real file system. */
export const nodeEpochDisk: EpochDisk = {
  read(path) {
    try {
      return readFileSync(path, 'latin1');
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw error;
    }
  },
  write: (path, text) =>
    withDescriptor(path, constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC, (fd) => {
      writeFileSync(fd, text);
      fsyncSync(fd);
    }),
  rename: renameSync,
  syncDirectory: (directory) => withDescriptor(directory, constants.O_RDONLY, fsyncSync),
};

function withDescriptor(path: string, flags: number, use: (fd: number) => void): void {
  const fd = openSync(path, flags, 0o600);
  try {
    use(fd);
  } finally {
    closeSync(fd);
  }
}

/**
 * Reads the stored epochs. Returns `undefined` if none were ever written.
 *
 * @throws StorageError `epochs_corrupt` or `format_unknown`, because guessing could mean voting twice in one epoch
 */
export function readEpochs(dataDirectory: string, disk: EpochDisk = nodeEpochDisk): Epochs | undefined {
  const file = join(dataDirectory, EPOCHS_FILE);
  const text = disk.read(file);
  return text === undefined ? undefined : parse(file, text);
}

/** Replaces the epochs atomically and durably. */
export function writeEpochs(dataDirectory: string, epochs: Epochs, disk: EpochDisk = nodeEpochDisk): void {
  const { acceptedEpoch, currentEpoch } = epochs;
  const areEpochs = [acceptedEpoch, currentEpoch].every((epoch) => Number.isSafeInteger(epoch) && epoch >= 0);
  invariant(areEpochs && currentEpoch <= acceptedEpoch, `epochs ${acceptedEpoch} and ${currentEpoch}`);
  const file = join(dataDirectory, EPOCHS_FILE);
  disk.write(`${file}.tmp`, serialize(epochs));
  disk.rename(`${file}.tmp`, file);
  disk.syncDirectory(dataDirectory);
}

function serialize({ acceptedEpoch, currentEpoch }: Epochs): string {
  const body = `reeve epochs ${VERSION}\nacceptedEpoch=${acceptedEpoch}\ncurrentEpoch=${currentEpoch}\n`;
  return `${body}crc32=${checksum(body)}\n`;
}

function parse(file: string, text: string): Epochs {
  const found = Number(/^reeve epochs (\d{1,9})\n/.exec(text)?.[1] ?? VERSION);
  if (found !== VERSION) throw new StorageError({ code: 'format_unknown', file, version: found, readable: VERSION });
  const parts = PATTERN.exec(text);
  if (parts === null) throw new StorageError({ code: 'epochs_corrupt', file, what: 'invalid format' });
  const [, body = '', acceptedEpoch, currentEpoch, crc] = parts;
  if (checksum(body) !== crc) throw new StorageError({ code: 'epochs_corrupt', file, what: 'checksum mismatch' });
  return { acceptedEpoch: Number(acceptedEpoch), currentEpoch: Number(currentEpoch) };
}

export function checksum(body: string): string {
  return crc32(body).toString(16).padStart(8, '0');
}
