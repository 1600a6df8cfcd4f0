/**
 * The protocol that all processes of a cluster share (docs/internals/adr/0105). Releases with the same number work together.
 * It is the version of each process's record, and part of the members' handshake and of the registration of an HTTP worker.
 * The Python and Go clients have a copy.
 */
export const PROTOCOL = 2;

/** Explains why a process is refused, and the way forward. */
export function describeOtherProtocol(theirs: unknown): string {
  const named = typeof theirs === 'number' ? `protocol ${theirs}` : 'another protocol';
  return `it uses ${named}, and this process uses protocol ${PROTOCOL}; run the same major version of Reeve everywhere`;
}
