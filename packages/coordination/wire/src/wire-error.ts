import { CodedError } from '@reeve/base';

/** Why a frame could not be decoded. */
export type WireFacts =
  | { readonly code: 'frame_truncated'; readonly offset: number; readonly needed: number }
  | { readonly code: 'frame_too_large'; readonly length: number; readonly limit: number }
  | { readonly code: 'frame_malformed'; readonly offset: number; readonly what: string };

/** A violation of the wire protocol. */
export class WireError extends CodedError<WireFacts> {
  constructor(facts: WireFacts) {
    super(facts, messageFor(facts));
  }
}

function messageFor(facts: WireFacts): string {
  switch (facts.code) {
    case 'frame_truncated':
      return `the frame is truncated at byte ${facts.offset}: expected ${facts.needed} more bytes`;
    case 'frame_too_large':
      return `the frame length ${facts.length} is outside the limit of ${facts.limit} bytes (jute.maxbuffer)`;
    case 'frame_malformed':
      return `malformed frame at byte ${facts.offset}: ${facts.what}`;
  }
}
