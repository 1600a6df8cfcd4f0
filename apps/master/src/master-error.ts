import { CodedError, unreachable } from '@reeve/base';

/** The errors that stop a master or prevent it from starting. */
export type MasterFacts =
  /** A folder could not be listed, most likely because of its ACL. `reason` is the protocol's error name. */
  | { readonly code: 'folder_unreadable'; readonly path: string; readonly reason: string }
  | { readonly code: 'invalid_option'; readonly option: string; readonly value: number };

export class MasterError extends CodedError<MasterFacts> {
  constructor(facts: MasterFacts) {
    super(facts, formatMessage(facts));
  }
}

function formatMessage(facts: MasterFacts): string {
  switch (facts.code) {
    case 'folder_unreadable':
      return `Cannot list ${facts.path} (${facts.reason}). Check its ACL.`;
    case 'invalid_option':
      return `Option ${facts.option} must be a positive integer; got ${facts.value}.`;
    default:
      return unreachable(facts);
  }
}
