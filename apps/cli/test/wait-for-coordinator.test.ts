import { createServer, type Socket } from 'node:net';
import { describe, expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { atTestEnd } from '@reeve/testkit';
import { diagnose, type Findings } from '../src/connection-diagnosis.ts';
import { withConnectionDiagnosis } from '../src/processes/wait-for-coordinator.ts';

const SERVING = { state: 'serving', role: 'leader' } as const;
const READ_ONLY = { state: 'serving', role: 'read-only' } as const;
const LOOKING = { state: 'not_serving', role: undefined } as const;
const GONE = { state: 'unreachable', role: undefined } as const;
const REFUSED = 'connect ECONNREFUSED 127.0.0.1:1';

describe('where there is no session, the cause is', () => {
  test.each<[Findings['members'], string, string, RegExp]>([
    [[GONE], REFUSED, 'nobody_answers', /^Start one with "reeve up"/],
    [[GONE], 'getaddrinfo ENOTFOUND nohost', 'nobody_answers', /the name "nohost"/],
    [[GONE], 'TLS failed: certificate has expired', 'nobody_answers', /^One is there, but TLS failed/],
    [[GONE], 'the server closed the connection', 'nobody_answers', /^Something answers there/],
    [[LOOKING, GONE, GONE], REFUSED, 'no_quorum', /^Most members/],
    [[GONE, READ_ONLY], REFUSED, 'no_writes', /disk is full/],
    [[LOOKING, SERVING], 'the server closed the connection', 'too_busy', /^Try again/],
  ])('of %j with "%s": %s', (members, reason, cause, advice) => {
    expect(diagnose('a:1', { members, reason })).toMatchObject({ cause, advice: expect.stringMatching(advice) });
  });
});

/** A member without a quorum, as its clients see it: it says so, and closes every other connection. */
async function memberWithoutQuorum(): Promise<string> {
  const answer = (socket: Socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (data) => {
      const isQuestion = data.toString() === 'srvr';
      socket.end(isQuestion ? 'This ZooKeeper instance is not currently serving requests\n' : '');
    });
  };
  const server = createServer(answer);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  atTestEnd(() => new Promise<void>((resolve) => server.close(() => resolve())));
  return `127.0.0.1:${(server.address() as { port: number }).port}`;
}

describe('coordinators that have no quorum', () => {
  test('are no reason to start another', async () => {
    const servers = await memberWithoutQuorum();
    const reaching = withConnectionDiagnosis({ connect: servers, tls: undefined }, () =>
      connect({ servers, sessionTimeoutMs: 200 }),
    );
    await expect(reaching).rejects.toMatchObject({
      code: 'unreachable',
      message: `the coordinators at ${servers} have no quorum`,
    });
  });

  test('are asked again by whoever has the patience', async () => {
    const servers = await memberWithoutQuorum();
    const told: string[] = [];
    let tries = 0;
    const start = async () => {
      tries += 1;
      return tries === 3 ? 'a session' : connect({ servers, sessionTimeoutMs: 200 });
    };
    const election = { waitMs: 60_000, onWait: ({ cause }: { readonly cause: string }) => told.push(cause) };
    expect(await withConnectionDiagnosis({ connect: servers, tls: undefined, election }, start)).toBe('a session');
    expect(told).toEqual(['no_quorum']);
  });
});
