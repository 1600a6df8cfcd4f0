/** `reeve/recipes`: locks, elections, barriers, queues, counters, membership and mirrors. */
export type * from '@reeve/recipes';
export { askToRevoke, Barrier, ChildrenMirror, Counter, DoubleBarrier, ensurePath, GroupMember, GroupView, LeaderElection, MultiLock, Mutex, NodeMirror, PersistentEphemeral, Queue, ReadWriteLock, RecipeError, Semaphore, SequenceRange, SharedValue, TreeMirror, WorkPartitioner } from '@reeve/recipes';
