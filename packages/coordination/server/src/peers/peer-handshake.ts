import { createHmac, timingSafeEqual } from 'node:crypto';
import { PROTOCOL } from '@reeve/base';
import { Reader, WireError, Writer } from '@reeve/wire';
import type { MemberId } from '@reeve/zab';

/** Maximum size of a handshake frame. A peer that announces more is not a member. */
export const HANDSHAKE_BYTES_MAX = 512;
export const NONCE_BYTES = 32;

const magic = Buffer.from('reeve-member');
const FRAMES = { hello: 1, answer: 2, proof: 3, refusal: 4 } as const;
const PURPOSES = { election: 1, peer: 2 } as const;
const MEMBERS = { min: 1, max: 255 } as const;
const noProof = Buffer.alloc(0);

/** The port that a connection is for. */
export type Purpose = keyof typeof PURPOSES;

/** The local parameters of a handshake. */
export interface HandshakeParams {
  readonly self: MemberId;
  readonly purpose: Purpose;
  /** The shared secret. Without it, the handshake does not authenticate. */
  readonly secret: Buffer | undefined;
  /** The channel binding, which prevents relaying a proof to another connection. */
  readonly binding: Buffer;
  /** Fresh random bytes. */
  readonly nonce: Buffer;
}

/** The result of processing a frame. `send` must be written before anything else. */
export type HandshakeStep =
  | { readonly kind: 'continue'; readonly send: Buffer }
  | { readonly kind: 'known'; readonly peer: MemberId; readonly send: Buffer | undefined }
  /** This side rejects the peer. */
  | { readonly kind: 'refuses'; readonly why: Refusal; readonly send: Buffer; readonly peer: MemberId | undefined }
  /** The peer rejected this side. */
  | { readonly kind: 'refused'; readonly why: Refusal | 'unknown' };

/** One side of the handshake, as a state machine without I/O. */
export interface PeerHandshake {
  /** The frame that this side sends first, if any. */
  readonly opening: Buffer | undefined;
  /** Processes the next frame, without its length prefix. */
  take(frame: Buffer): HandshakeStep;
}

/** The values that both proofs cover. */
interface Transcript {
  readonly caller: MemberId;
  readonly host: MemberId;
  readonly callerNonce: Buffer;
  readonly hostNonce: Buffer;
}

/**
 * The connecting side. The handshake has three frames: the caller's hello with its nonce, the host's nonce and proof,
 * and the caller's proof. Each proof is an HMAC of the role, both ids, the purpose and both nonces, which prevents
 * replay and reflection.
 */
export class CallerHandshake implements PeerHandshake {
  readonly opening: Buffer;
  readonly #params: HandshakeParams;
  readonly #host: MemberId;

  constructor(params: HandshakeParams, host: MemberId) {
    this.#params = params;
    this.#host = host;
    this.opening = buildFrame(FRAMES.hello, (writer) => {
      writer.raw(magic);
      writer.int(PROTOCOL);
      writer.int(PURPOSES[params.purpose]);
      writer.bool(params.secret !== undefined);
      writer.int(params.self);
      writer.int(host);
      writer.raw(params.nonce);
    });
  }

  take(frame: Buffer): HandshakeStep {
    return decodeFrame(frame, (kind, reader) => {
      if (kind === FRAMES.refusal) return refusedBy(reader);
      if (kind !== FRAMES.answer) return refuses('no_member', this.#host);
      const hostNonce = reader.raw(NONCE_BYTES);
      const proof = reader.raw(reader.remaining);
      const { secret, self, nonce } = this.#params;
      const transcript = { caller: self, host: this.#host, callerNonce: nonce, hostNonce };
      if (!proofMatches(proof, computeProof('host', this.#params, transcript)))
        return refuses('secret_differs', this.#host);
      const own = computeProof('caller', this.#params, transcript);
      const send = buildFrame(FRAMES.proof, (writer) => writer.raw(secret === undefined ? noProof : own));
      return { kind: 'known', peer: this.#host, send };
    });
  }
}

/** The accepting side. */
export class HostHandshake implements PeerHandshake {
  readonly opening = undefined;
  readonly #params: HandshakeParams;
  readonly #objection: (caller: MemberId) => Refusal | undefined;
  #transcript: Transcript | undefined;

  /** @param objection returns a reason to reject a caller id on this connection, if any */
  constructor(params: HandshakeParams, objection: (caller: MemberId) => Refusal | undefined) {
    this.#params = params;
    this.#objection = objection;
  }

  take(frame: Buffer): HandshakeStep {
    return decodeFrame(frame, (kind, reader) => {
      if (kind === FRAMES.refusal) return refusedBy(reader);
      if (this.#transcript !== undefined) return this.#proof(kind, reader, this.#transcript);
      return kind === FRAMES.hello ? this.#hello(reader) : refuses('no_member', undefined);
    });
  }

  #hello(reader: Reader): HandshakeStep {
    if (!reader.skip(magic)) return refuses('no_member', undefined);
    if (reader.int() !== PROTOCOL) return refuses('other_version', undefined);
    const purpose = reader.int();
    const hasSecret = reader.bool();
    const caller = reader.int();
    const host = reader.int();
    const callerNonce = Buffer.from(reader.raw(NONCE_BYTES));
    const { self, secret, nonce } = this.#params;
    if (caller < MEMBERS.min || caller > MEMBERS.max) return refuses('no_member', undefined);
    if (purpose !== PURPOSES[this.#params.purpose]) return refuses('other_port', caller);
    if (host !== self) return refuses('other_member', caller);
    if (caller === self) return refuses('own_id', caller);
    const objection = this.#objection(caller);
    if (objection !== undefined) return refuses(objection, caller);
    if (secret !== undefined && !hasSecret) return refuses('secret_missing', caller);
    if (secret === undefined && hasSecret) return refuses('secret_not_asked', caller);
    const transcript = { caller, host, callerNonce, hostNonce: nonce };
    this.#transcript = transcript;
    const send = buildFrame(FRAMES.answer, (writer) => {
      writer.raw(nonce);
      writer.raw(computeProof('host', this.#params, transcript));
    });
    return { kind: 'continue', send };
  }

  #proof(kind: number, reader: Reader, transcript: Transcript): HandshakeStep {
    const { caller } = transcript;
    if (kind !== FRAMES.proof) return refuses('no_member', caller);
    const expected = computeProof('caller', this.#params, transcript);
    if (!proofMatches(reader.raw(reader.remaining), expected)) return refuses('secret_differs', caller);
    return { kind: 'known', peer: caller, send: undefined };
  }
}

/** Builds a rejection. */
export function refuses(why: Refusal, peer: MemberId | undefined): HandshakeStep {
  return { kind: 'refuses', why, peer, send: buildFrame(FRAMES.refusal, (writer) => writer.string(why)) };
}

function refusedBy(reader: Reader): HandshakeStep {
  const why = reader.string();
  return { kind: 'refused', why: isRefusal(why) ? why : 'unknown' };
}

function decodeFrame(frame: Buffer, handle: (kind: number, reader: Reader) => HandshakeStep): HandshakeStep {
  const kind = frame[0] ?? 0;
  try {
    return handle(kind, new Reader().reset(frame, 1));
  } catch (error) {
    if (error instanceof WireError) return refuses('no_member', undefined);
    throw error;
  }
}

function buildFrame(kind: number, write: (writer: Writer) => void): Buffer {
  const writer = new Writer(HANDSHAKE_BYTES_MAX);
  const start = writer.beginFrame();
  writer.raw(Buffer.from([kind]));
  write(writer);
  writer.endFrame(start);
  return writer.take();
}

function computeProof(side: 'caller' | 'host', params: HandshakeParams, transcript: Transcript): Buffer {
  const { secret, purpose, binding } = params;
  if (secret === undefined) return noProof;
  const writer = new Writer(HANDSHAKE_BYTES_MAX);
  writer.string(`reeve ${side} ${PROTOCOL} ${purpose}`);
  writer.int(transcript.caller);
  writer.int(transcript.host);
  writer.buffer(transcript.callerNonce);
  writer.buffer(transcript.hostNonce);
  writer.buffer(binding);
  return createHmac('sha256', secret).update(writer.take()).digest();
}

function proofMatches(given: Buffer, expected: Buffer): boolean {
  return given.length === expected.length && timingSafeEqual(given, expected);
}

/** The reasons for rejecting a connection between members. The keys are sent on the wire. */
export const REFUSALS = {
  no_member: 'the peer does not speak the member protocol; it may be a client or a port scan',
  other_version:
    'the members use different protocol numbers; stop them all, and start them with the same major version of Reeve',
  other_port: 'the peer confused the peer port and the election port; compare the server.N lines of both members',
  other_member:
    'the peer expected a different member at this address; compare myid and the server.N lines of both members',
  own_id: 'both members have the same id; give each member a unique myid',
  other_host:
    "the peer's certificate does not match the host in its server.N line; issue one for that host, or set ssl.quorum.hostnameVerification=false",
  other_address:
    'the peer connects from an address that is in no server.N line; set reeve.ensembleSecretFile on all members, or add the address to reeve.peerAddresses on the rejecting member',
  not_listed: 'the peer has no server.N line yet; add it with reconfig',
  secret_missing: 'the peer has no ensemble secret, but one is required; set reeve.ensembleSecretFile on all members',
  secret_not_asked:
    'the peer has an ensemble secret, but none is expected; set reeve.ensembleSecretFile on all members',
  secret_differs: 'the ensemble secrets differ; give all members the same reeve.ensembleSecretFile',
} as const;

export type Refusal = keyof typeof REFUSALS;

/** Whether a reason received from a peer is a known one. */
function isRefusal(word: string): word is Refusal {
  return Object.hasOwn(REFUSALS, word);
}
