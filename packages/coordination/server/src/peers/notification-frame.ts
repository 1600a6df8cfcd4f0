import { Reader, type Writer } from '@reeve/wire';
import { type MemberId, type Notification, readMembership, writeMembership } from '@reeve/zab';

/** Maximum frame size on the election port after the handshake. */
export const NOTIFICATION_BYTES_MAX = 256 * 1024;

const STATES = ['looking', 'following', 'leading', 'observing'] as const;

/** Encodes an election notification. The sender is known from the handshake, so it is omitted. */
export function writeNotification(writer: Writer, notification: Notification): void {
  const { vote, round, state, membership, cluster, recovering = false, lastZxid = 0 } = notification;
  const start = writer.beginFrame();
  writer.int(vote.leader);
  writer.long(vote.epoch);
  writer.long(vote.zxid);
  writer.long(round);
  writer.int(STATES.indexOf(state));
  writeMembership(writer, membership);
  writer.bool(recovering);
  writer.string(cluster ?? '');
  writer.long(lastZxid);
  writer.endFrame(start);
}

/** @throws WireError if the frame is malformed */
export function readNotification(frame: Buffer, from: MemberId): Notification {
  const reader = new Reader().reset(frame);
  const vote = { leader: reader.int(), epoch: reader.long(), zxid: reader.long() };
  const round = reader.long();
  const state = STATES[reader.int()];
  if (state === undefined) throw reader.malformed('unknown member state');
  const notification = { from, vote, round, state, membership: readMembership(reader) };
  return { ...notification, recovering: reader.bool(), cluster: reader.string() || undefined, lastZxid: reader.long() };
}
