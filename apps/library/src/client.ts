/** `reeve/client`: a ZooKeeper-protocol client. */
export type * from '@reeve/client';
export { Client, ClientError, connect, createClient } from '@reeve/client';
