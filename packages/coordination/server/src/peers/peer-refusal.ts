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
export function isRefusal(word: string): word is Refusal {
  return Object.hasOwn(REFUSALS, word);
}
