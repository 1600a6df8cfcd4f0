import { CodedError } from '@reeve/base';
import { ClientError } from '@reeve/client';

export interface ZnodeFacts {
  /** The client's error code. */
  readonly code: string;
  readonly path: string;
  readonly advice?: string;
}

/** A rejected znode operation, with a message for the user. */
export class ZnodeError extends CodedError<ZnodeFacts> {}

interface ErrorText {
  readonly message: (path: string) => string;
  readonly advice?: string;
}

const ERROR_TEXTS: Readonly<Record<string, ErrorText>> = {
  no_node: { message: (path) => `Znode ${path} not found` },
  node_exists: {
    message: (path) => `Znode ${path} already exists`,
    advice: 'Update it with "reeve znode set", or pass --sequential to append a number.',
  },
  not_empty: { message: (path) => `Znode ${path} has children`, advice: 'Pass --recursive to delete them too.' },
  bad_version: {
    message: (path) => `Version mismatch: ${path} was modified by another client`,
    advice: 'Check its current version with "reeve znode get --stat".',
  },
  no_auth: { message: (path) => `Permission denied by the ACL of ${path}`, advice: 'Pass credentials with --auth.' },
  no_children_for_ephemerals: {
    message: (path) => `Cannot create ${path}: its parent is ephemeral and cannot have children`,
  },
};

/** Awaits a znode operation and rewrites known client errors into CLI messages. */
export async function about<T>(path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    const text = error instanceof ClientError ? ERROR_TEXTS[error.code] : undefined;
    if (text === undefined) throw error;
    const { message, advice } = text;
    const facts = { code: (error as ClientError).code, path, ...(advice !== undefined && { advice }) };
    throw new ZnodeError(facts, message(path), { cause: error });
  }
}
