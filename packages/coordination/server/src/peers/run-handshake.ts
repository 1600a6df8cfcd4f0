import type { Socket } from 'node:net';
import { messageOf } from '@reeve/base';
import type { MemberId } from '@reeve/zab';
import { Checksums } from './checksums.ts';
import {
  HANDSHAKE_BYTES_MAX,
  type HandshakeStep,
  type PeerHandshake,
  REFUSALS,
  type Refusal,
  refuses,
} from './peer-handshake.ts';

/** A member that has completed the handshake. */
export interface AuthenticatedPeer {
  readonly peer: MemberId;
  readonly socket: Socket;
  /** The framing of everything after the handshake. */
  readonly framing: Checksums;
  /** Bytes received after the handshake. The socket is paused. */
  readonly rest: Buffer;
}

/** A failed connection to a member. */
export interface Failure {
  /** The id that the peer claimed. */
  readonly peer: MemberId | undefined;
  /** `lost`: the connection ended. `refuses`: this side rejected the peer. `refused`: the peer rejected this side. */
  readonly kind: 'lost' | 'refuses' | 'refused';
  readonly reason: string;
}

/** Exactly one of these callbacks is called. */
export interface HandshakeOutcome {
  known(peer: AuthenticatedPeer): void;
  failed(failure: Failure): void;
}

const LENGTH_BYTES = 4;

/** Runs one side of a handshake on a connected socket. The caller enforces the timeout by destroying the socket. */
export function runHandshake(socket: Socket, handshake: PeerHandshake, outcome: HandshakeOutcome): void {
  let bytes: Buffer = Buffer.alloc(0);
  const end = () => {
    socket.off('data', take).off('error', lose).off('close', closed);
  };
  const fail = (failure: Failure) => {
    end();
    socket.on('error', () => {});
    socket.destroySoon();
    outcome.failed(failure);
  };
  const lose = (error: Error) => fail({ peer: undefined, kind: 'lost', reason: messageOf(error) });
  const closed = () => fail({ peer: undefined, kind: 'lost', reason: 'the connection was closed' });
  const take = (chunk: Buffer) => {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
    for (let frame = nextFrame(bytes); frame !== undefined; frame = nextFrame(bytes)) {
      const step = frame === 'too_long' ? refuses('no_member', undefined) : handshake.take(frame);
      if (frame !== 'too_long') bytes = bytes.subarray(LENGTH_BYTES + frame.length);
      if ('send' in step && step.send !== undefined) socket.write(step.send);
      if (step.kind === 'continue') continue;
      if (step.kind !== 'known') return fail(toFailure(step));
      socket.pause();
      end();
      return outcome.known({ peer: step.peer, socket, framing: new Checksums(), rest: bytes });
    }
  };
  socket.on('data', take).on('error', lose).on('close', closed);
  if (handshake.opening !== undefined) socket.write(handshake.opening);
}

function nextFrame(bytes: Buffer): Buffer | 'too_long' | undefined {
  if (bytes.length < LENGTH_BYTES) return undefined;
  const length = bytes.readUInt32BE(0);
  if (length > HANDSHAKE_BYTES_MAX) return 'too_long';
  return bytes.length < LENGTH_BYTES + length ? undefined : bytes.subarray(LENGTH_BYTES, LENGTH_BYTES + length);
}

function toFailure(step: Extract<HandshakeStep, { kind: 'refuses' | 'refused' }>): Failure {
  if (step.kind === 'refuses') return { kind: 'refuses', peer: step.peer, reason: REFUSALS[step.why] };
  return { kind: 'refused', peer: undefined, reason: describeRejection(step.why) };
}

function describeRejection(why: Refusal | 'unknown'): string {
  return why === 'unknown'
    ? 'the other member rejected the connection for a reason that this release does not know'
    : `the other member rejected this one (the peer): ${REFUSALS[why]}`;
}
