/** A member's id, 1 to 255: ZooKeeper's `myid`. */
export type MemberId = number;

export interface EnsembleMember {
  readonly id: MemberId;
  /** Participants vote in elections and on proposals. Observers only follow. */
  readonly role: 'participant' | 'observer';
  /** The server specification, `host:peerPort:electionPort[:role][;clientPort]`. Opaque to Zab. */
  readonly place: string;
}

/** The members of the ensemble. `version` is the zxid of the reconfiguration, or 0 for the initial membership. */
export interface Membership {
  readonly version: number;
  readonly members: readonly EnsembleMember[];
}
