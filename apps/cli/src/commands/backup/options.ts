/* The parsed options of `reeve backup` and `reeve restore`. */

export interface RawBackup {
  readonly to?: string;
  readonly history: boolean;
  readonly keep?: number;
  readonly every?: number;
}

export interface RawRepository {
  readonly from: string;
  readonly backup?: string;
  readonly keep?: number;
}

export const BACKUPS_KEPT = 48;

export const RESTORED_PARTS = ['coordinator', 'history', 'releases'] as const;

export interface RawRestore extends RawRepository {
  readonly config?: string;
  readonly dataDir?: string;
  readonly logDir?: string;
  readonly historyDir?: string;
  readonly database?: string;
  readonly blobs?: string;
  readonly agentDir?: string;
  /** The namespace of the agent. */
  readonly namespace?: string;
  readonly only?: readonly (typeof RESTORED_PARTS)[number][];
  readonly force?: true;
  readonly allowIncomplete?: true;
  readonly fenceAbove?: number;
}
