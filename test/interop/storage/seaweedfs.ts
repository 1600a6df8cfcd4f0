import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { parseS3Location, S3Backend, toUpload } from '@reeve/history/backup';
import { atTestEnd, eventuallyPasses, freePort, temporaryDirectory } from '@reeve/testkit';

/** The default is the location that `.ci/install-peers` installs to. */
export const WEED = process.env.REEVE_WEED ?? join(homedir(), '.cache/reeve-s3/bin/weed');

export const S3_KEYS = { AWS_ACCESS_KEY_ID: 'reeve', AWS_SECRET_ACCESS_KEY: 'secret' };

/** Starts a server on 127.0.0.1 that has the bucket `data`, and returns its endpoint. */
export async function startSeaweed(): Promise<string> {
  const cwd = temporaryDirectory();
  const identity = { name: 'reeve', credentials: [{ accessKey: 'reeve', secretKey: 'secret' }], actions: ['Admin'] };
  writeFileSync(join(cwd, 's3.json'), JSON.stringify({ identities: [identity] }));
  const args = [
    'server',
    '-dir=.',
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=64',
    '-volume.max=30',
    '-s3',
    '-s3.port.iceberg=0',
    '-s3.config=s3.json',
  ];
  let endpoint = '';
  for (const service of ['master', 'volume', 'filer', 's3']) {
    const port = await freePort();
    args.push(`-${service}.port=${port}`, `-${service}.port.grpc=${await freePort()}`);
    endpoint = `http://127.0.0.1:${port}`;
  }
  const server = spawn(WEED, args, { cwd, stdio: 'ignore' });
  atTestEnd(async () => void server.kill('SIGKILL'));
  const bucket = new S3Backend(parseS3Location(`s3://data?endpoint=${endpoint}`, S3_KEYS));
  // A PUT without a key creates the bucket.
  await eventuallyPasses(() => bucket.put('', toUpload(Buffer.alloc(0))), 120_000);
  return endpoint;
}
