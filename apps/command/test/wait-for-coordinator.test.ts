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

describe('diagnose()', () => {
  test.each<[Findings['members'], string, string, RegExp]>([
    [[GONE], REFUSED, 'nobody_answers', /^Start one with "reeve up"/],
    [[GONE], 'getaddrinfo ENOTFOUND nohost', 'nobody_answers', /host name "nohost"/],
    [[GONE], 'TLS failed: certificate has expired', 'nobody_answers', /^The server is reachable, but TLS failed/],
    [[GONE], 'the server closed the connection', 'nobody_answers', /maxClientCnxns.*--tls/],
    [[GONE], 'read ECONNRESET', 'nobody_answers', /maxClientCnxns/],
    [[GONE], 'write EPIPE', 'nobody_answers', /maxClientCnxns/],
    [[LOOKING, GONE, GONE], REFUSED, 'no_quorum', /^A majority/],
    [[{ ...LOOKING, obstacle: { code: 'diverged', message: '' } }], REFUSED, 'no_quorum', /^List all members/],
    [[GONE, READ_ONLY], REFUSED, 'no_writes', /disk is full/],
    [[LOOKING, SERVING], 'the server closed the connection', 'too_busy', /^Try again.*maxClientCnxns/],
  ])('explains %j and "%s" as %s', (members, reason, cause, advice) => {
    expect(diagnose('a:1', { members, reason })).toMatchObject({ cause, advice: expect.stringMatching(advice) });
  });
});

/** A member without a quorum: it answers srvr and closes all other connections. */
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

describe('withConnectionDiagnosis() without a quorum', () => {
  test('reports the missing quorum instead of suggesting a new coordinator', async () => {
    const servers = await memberWithoutQuorum();
    const reaching = withConnectionDiagnosis({ connect: servers, tls: undefined }, () =>
      connect({ servers, sessionTimeoutMs: 200 }),
    );
    await expect(reaching).rejects.toMatchObject({
      code: 'unreachable',
      message: `The coordinators at ${servers} have no quorum`,
    });
  });

  test('retries the connection until the election timeout', async () => {
    const servers = await memberWithoutQuorum();
    const causes: string[] = [];
    let tries = 0;
    const start = async () => {
      tries += 1;
      return tries === 3 ? 'a session' : connect({ servers, sessionTimeoutMs: 200 });
    };
    const election = { waitMs: 60_000, onWait: ({ cause }: { readonly cause: string }) => causes.push(cause) };
    expect(await withConnectionDiagnosis({ connect: servers, tls: undefined, election }, start)).toBe('a session');
    expect(causes).toEqual(['no_quorum']);
  });
});
