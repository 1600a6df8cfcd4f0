/*
 * The smallest situations in which each rule of the guides makes a difference, as fragments of a plan. Free generation
 * rarely builds them. They expect nothing themselves: the checkers judge them like any other plan.
 *
 * `{a|b}` stands for one of its alternatives. `$` stands for the pattern's `shared` text, which is drawn once. A step
 * without a target is a client's. An action applies to the latest submit above it.
 */
export interface Pattern {
  readonly shared?: string;
  readonly plan: string;
}

/** Each kind of call in which a durable task is suspended. */
const LONG_WAIT =
  '{(sleep ms=4000)|(signal sendMs=4000)|(child (work ms=4000))|(step failures=1 attempts=2 stepBackoffMs=7000)}';
/** Lets one task run at a time. */
const EXCLUSIVE = '{pair=3|pair=3|gpu=2|cpu=9 pinned=1}';
const RATED = '{slow=1|slow=3|tokens=1 cost={7|20}|metered=1|queue=3}';
const FAN_OUT = '{shards=3|shards=3 parallel={1|2}|eachHost=1 startWithinMs=9000}';
const CLEAN_UP =
  '{(step ms=900)|(step exposed=1)|(step defers=1 deferMs=900)|(step failures=1 attempts=2 stepBackoffMs={900|5000})|(child (work ms=900))}';
const FAILOVER = 'primary {kill|stop} downMs=10';
const WORKER_EXIT = 'w1 {kill|stop|drain} downMs=10';

const STEPS: readonly Pattern[] = [
  {
    plan: `0 submit durable=1 {|retries=1} (step failures={3|4} attempts=4 stepBackoffMs={400|700} {|stepBackoffMaxMs=700})
      0 submit durable=1 retries={2|3} backoffMs=600 {|backoffMaxMs=600} (step) (step failures=3 {|defers=1})
      0 submit durable=1 retries=2 (try (step failures=1 {permanent=1|attempts=1}) (step failures={1|3} retryInMs={50|1500}))`,
  },
  {
    plan: `0 submit durable=1 (try (step {hangs=1|hangs=2|ms=400} {|deaf=1} stepTimeoutMs=200 attempts={1|2} stepBackoffMs=10) (step))
      0 submit durable=1 timeoutMs=1200 (step ms=400) (try (step {hangs=1|ms=900} {|deaf=1} attempts={1|2}) (step))
      0 submit durable=1 timeoutMs=1200 (step ms=900) (sleep ms=1990) (step ms=900)`,
  },
  {
    plan: `0 submit durable=1 (fork (step ms={20|400} failures=1 attempts={1|2})) (step ms=100)
      0 submit durable=1 (race (step ms=400 failures={0|1} attempts=2) (sleep ms={20|900}))
      0 submit durable=1 retries=1 (all (step ms=400) (step {defers=1|failures=1 attempts=1})) (work failures=1)`,
  },
  {
    shared: '(step defers=1) (step)',
    plan: `0 submit durable=1 (race {(sleep ms=300)|(signal sendMs=300)|(child (work ms=300))} (step ms=20)) (step ms=600) $
      0 submit durable=1 (race (step ms=400) {(sleep ms=20)|(signal sendMs=20)|(child)|(step)}) (step ms=600) $
      0 submit durable=1 (try (all {(step ms=300 failures=1)|(child (work ms=300 failures=1))} (step failures=1)) (step ms=600)) $`,
  },
  {
    plan: `0 submit durable=1 (step) (sleep ms=300) (signal) (child) (step failures={2|3} attempts=2 stepBackoffMs=10) (signal early=1)
      50 retry-task fresh={0|1}
      0 submit durable=1 (step) (finally {(step ms=900)|(sleep ms=900)|(signal sendMs=900)} (step)) (step)
      400 cancel-task
      450 retry-task fresh={0|0|1}`,
  },
];

const WAITS: readonly Pattern[] = [
  {
    // The answers race with each other, the timeout, the suspension, a cancellation and a retry.
    shared: '{580|590|595|600|605}',
    plan: `0 submit durable=1 (signal answers=2 sendMs={20|2004|2600}) (signal answers={1|3} sendMs=$ waitMs=600)
      0 submit durable=1 (all (signal answers=2 sendMs=300) (signal answers=1 sendMs={300|2600}))
      0 submit durable=1 (finally (signal answers=2 sendMs=$) (step)) (sleep ms=300)
      {600|610|620} cancel-task {|force=1}
      650 retry-task fresh={0|1}`,
  },
  {
    plan: `0 submit durable=1 (sleep ms={20|300} races={1|2}) {(step ms=900)|(sleep ms=2600)} (signal early=1 sendMs=600 waitMs=900)
      0 submit durable=1 (sleep ms=2600 races={1|2}) (signal early=1 sendMs={2590|2620|3300} waitMs=900)`,
  },
  {
    // The events race with the suspension.
    shared: '{2000|2002|2004|2006|2008|2010|2013}',
    plan: `0 submit durable=1 count=2 gapMs=50 (signal sendMs=$)
      0 submit durable=1 {(sleep ms=$)|(gather (child (work ms=$)))}
      0 submit durable=1 (child (work ms={2010|2015|2020})) (child (work ms=2600))`,
  },
  {
    shared:
      '{(sleep ms=2600)|(sleep ms=2600 until=1)|(signal unsent=1 waitMs=2600)|(signal sendMs=2600)|(child (work ms=2600))}',
    plan: `0 submit durable=1 ({all|race} $ ${LONG_WAIT})
      0 submit durable=1 ({all|race} ${LONG_WAIT} $)
      0 submit durable=1 (all (sleep ms=3300 elapsed=1) (sleep ms={2600|6000}) (signal unsent=1 waitMs={4000|6000}))`,
  },
  {
    plan: `0 submit durable=1 (step ms=400) (signal unsent=1) (signal early=1) (signal early=1 sendMs=100) (signal early=1 sendMs=200)
      0 submit durable=1 (all (signal sendMs={20|2600}) (signal sendMs={300|3300}) (signal unsent=1 waitMs={900|4000}))
      0 submit durable=1 (signal waitMs=300 sendMs={20|600}) (sleep ms={600|2600}) (signal waitMs=300 sendMs=900)`,
  },
  {
    // The events occur while the tasks cannot resume.
    plan: `0 submit durable=1 queue=1 (signal waitMs=2600 sendMs=3300) (signal waitMs=300 sendMs=900)
      0 submit durable=1 queue=1 (signal waitMs=3300 sendMs=2600)
      0 submit durable=1 queue=1 (race {(sleep ms=3300)|(child (work ms=3300))|(gather (child) (child (work ms=3300)))} (sleep ms=2600))
      0 submit durable=1 queue=1 (race (sleep ms=3300) {(sleep ms=2600)|(child (work ms=2600))})
      500 pause-tasks what=3 ms=3500`,
  },
];

const CHILDREN: readonly Pattern[] = [
  {
    // The parents fill the limit of their children's queue.
    plan: '0 submit durable=1 queue=2 count=2 ({all|gather} (child queue=2 (work ms=20)) (child queue=2 (work ms={20|400})))',
  },
  {
    plan: `0 submit durable=1 tenant=1 tagged=1 (gather (child (work ms={400|3300})) (child tenant=2 (work ms={20|2600})))
      0 submit durable=1 (try (gather (child (work ms=400 failures=1)) (child (work failures=1)) (child (work ms=900))) (step defers=1))`,
  },
  {
    shared: '(child {|durable=1} leaves=1 delayMs=4000)',
    plan: `0 submit durable=1 (child detach=1 leaves=1 (work ms=3500)) {|$} (finally (child {(work ms=4000)|durable=1 (finally (child (work ms=4000)) (step ms=400))}) {(step)|(child (work ms=600))})
      {400|2600} cancel-task force={0|0|0|1}
      {|2700 retry-task}`,
  },
  {
    plan: `0 submit durable=1 (child leaves=1 (work ms=1500)) (step failures={0|1})
      0 submit tagged=1 (child {(work ms=1500)|(child (work ms=1500))|(child leaves=1 delayMs=1500)|(child (child leaves=1 (work ms=1500)))}) (work ms=900)
      400 cancel-task cascade={0|1|1}
      0 submit retries=1 backoffMs=1 (child {|once=1}) (work failures=2)
      50 retry-task`,
  },
  {
    plan: `0 submit durable=1 (child once=1) (child cancels=1 leaves=1 {|delayMs=900} (work ms=900)) (child detach=1 leaves=1 (work failures=1)) {|(child debounceMs=200 leaves=1) (child debounceMs=200)} (step ms=400) (child {(work failures=1)|deadlineMs=500 (work hangs=1)|durable=1 (step) (child (work failures=1))})
      50 retry-task fresh={0|0|0|1}`,
  },
  {
    plan: `0 submit {|durable=1} serial=3 (child {serial=3|{|durable=1} (child serial=3)})
      0 submit {|durable=1} serial=4 (child serial=4 leaves=1) (child)
      0 submit {|durable=1} unique={1|4} (successor)`,
  },
  {
    shared: '(child unique=1 {|retain=1} (work ms=900 failures={0|0|1}))',
    plan: `0 submit durable=1 {|retain=1} $
      200 submit durable=1 $ (sleep ms=3300) (step failures=1)
      {|500 cancel-task|500 retry-task}`,
  },
];

const CANCELLATIONS: readonly Pattern[] = [
  {
    plan: `0 submit durable=1 (child durable=1 (step) (finally (sleep ms=4000) (step ms=1500)))
      {400|2600} cancel-task force={0|1|1}
      0 submit durable=1 (child (work failures=1))
      50 retry-task fresh=1
      60 retry-task`,
  },
  {
    shared: 'unique={1|3}',
    plan: `0 submit durable=1 (step) (finally (sleep ms=900) {(step failures=1 attempts=2 stepBackoffMs=8000)|(child (work ms=4000))})
      300 cancel-task
      2800 cancel-task force={0|1|1}
      0 submit durable=1 $ (step) (finally (sleep ms=900) (step ms=1500))
      300 cancel-task
      500 submit durable=1 $ (step)
      800 cancel-task again=1`,
  },
  {
    plan: `0 submit durable=1 (step) (finally ${LONG_WAIT} ${CLEAN_UP} (step))
      {400|2600} cancel-task force={0|0|0|1}
      0 submit durable=1 (step) (try (step hangs=1 {|deaf=1}) {(step failures=4 attempts=2)|(sleep ms=900)|(step)|(step hangs=1 stepTimeoutMs=200)})
      400 cancel-task`,
  },
  {
    plan: `0 submit durable=1 (finally (all (step shielded=1 ms=900 failures={0|1} attempts=2) {|(sleep ms=4000)}) (step ms=400)) (step)
      400 cancel-task
      0 submit durable=1 (step) (finally (step {defers=1 deferMs=2500|ms=900}) {(step ms=2000)|${CLEAN_UP}})
      400 cancel-task
      800 cancel-task force={0|1}`,
  },
  {
    shared: '{serial=2|serial=2|unique=1|debounceMs=30}',
    plan: `0 submit durable=1 $ (step) (finally (sleep ms=4000) (step defers=1 deferMs=900) ${CLEAN_UP})
      {400|2500} cancel-task
      {600|2700} submit durable=1 $ (step)
      {|2750 cancel-task again=1}`,
  },
  {
    plan: `0 submit retries=1 {|once=1} (work ms={600|3000} {|deaf=1})
      400 cancel-task force={0|1}
      0 submit {delayMs=2500|retries=1 backoffMs=3000} (work failures=1)
      400 {cancel-task|start-task}
      0 submit {delayMs=2500|runInMs=2500} {|deadlineMs=500} (work ms=900)
      900 {start-task|move-task}`,
  },
];

const UNDOABLE = '(step undo={1|1|2|3|4|5} {|attempts=2 stepBackoffMs={10|5000}})';

const UNDOABLE_CHILD =
  '(child undo={1|1|2|3|4|5} {|retries=1} {(work ms={20|900})|durable=1 (step undo=1) (sleep ms={20|2600})})';

const COMPENSATIONS: readonly Pattern[] = [
  {
    plan: `0 submit durable=1 {|(step undo=1)} ${UNDOABLE_CHILD} {|(step)|(child)} {(step failures={1|2})|(child undo=1 (work failures={1|2}))}
      50 retry-task fresh={0|0|0|1} cancelMs={0|0|1|200}
      60 retry-task
      0 submit durable=1 (child undo=1 leaves=1 {|detach=1} (work ms={900|3000} {|deaf=1})) (gather ${UNDOABLE_CHILD} (child undo=1 (work failures={0|1}))) (step failures=1)
      {|10 cancel-task|400 cancel-task}
      450 retry-task
      {||{30|400|1200} ${WORKER_EXIT}}`,
  },
  {
    plan: `0 submit durable=1 {|retries=1} ({try|finally} (all (seq (step {|undo=1} ms=20) (sleep tooLong=1)) {(step ms=900 undo=1)|(step ms=400 shielded=1)|(sleep ms=4000)}) {(step ms=900)|(step failures=1 attempts=2 stepBackoffMs=5000)})
      {|{30|400} ${WORKER_EXIT}}`,
  },
  {
    plan: `0 submit durable=1 {|retries=1} ${UNDOABLE} (step) ${UNDOABLE} {(step undo=1 failures={1|2} attempts=1)|(work failures=2)|(step undo=1 hangs=1 stepTimeoutMs=200 attempts=1)}
      50 retry-task fresh={0|0|0|1} cancelMs={0|0|1|200}
      60 retry-task
      {|{30|400|1200} ${WORKER_EXIT}}`,
  },
  {
    plan: `0 submit durable=1 (step undo={1|2}) (all (step undo=1 ms={20|900} {|deaf=1}) (seq ${UNDOABLE} {(sleep ms=4000)|(child (work ms=900))})) (step undo=1)
      {10|400|2500} cancel-task force={0|0|0|1}
      2600 retry-task cancelMs={0|0|200}
      0 submit durable=1 deadlineMs=1500 (step undo=2) (step undo=2) {(sleep ms=4000)|(step ms=900 failures=1)}`,
  },
  {
    plan: `0 submit durable=1 (try rethrows=1 (seq (step failures={0|1}) (step failures={0|1|2}) (sleep ms=4000)) (step) (step))
      50 retry-task cancelMs={0|0|2600}
      60 retry-task
      0 submit durable=1 (try (step failures=1) (step)) (finally (step failures=1) (step))
      50 retry-task`,
  },
  {
    plan: `0 submit durable=1 retries={1|2} backoffMs=100 ({try rethrows=1|finally} (seq (step {|undo=1}) (work failures={1|2}) {(step)|(child)|(sleep ms=20)}) (step) {|(step ms=900)})
      {||400 ${WORKER_EXIT}}`,
  },
  {
    plan: `0 submit durable=1 {(step)|(race (step) (sleep ms=4000))} (step ms=900 shielded=1 {|undo=1})
      400 cancel-task`,
  },
];

const DEADLINES: readonly Pattern[] = [
  {
    plan: `0 submit deadlineMs=1500 {|delayMs=900} retries=3 (work {hangs=1|failures=4|defers=2 deferMs=1200|ms=1100})
      {|50 retry-task}
      0 submit durable=1 deadlineMs={500|2600} {|startWithinMs=300} (step) (finally ${LONG_WAIT} ${CLEAN_UP})
      0 submit startWithinMs=300 {|delayMs=900} retries=1 {(work failures=1)|(work defers=1 deferMs=700)|durable=1 (sleep ms=2600)}`,
  },
  {
    plan: `0 submit pair=3 (work ms=2500)
      100 submit pair=3 startWithinMs={900|1500} {|deadlineMs={500|2000}} {|delayMs=700} {|shards=2}
      {|150 retry-task}
      100 submit pair=3 {startWithinMs|deadlineMs}=1200 {|durable=1}
      800 move-task`,
  },
  {
    plan: `0 submit retries=3 backoffMs={400|700} {|backoffMaxMs=700} (work failures={3|4} {|defers=2} saves=1)
      0 submit retries={1|2} timeoutMs=600 (work {hangs=2|ms=800|ms=400 failures=1} {|deaf=1})
      0 submit retries=1 {|once=1} (work {failures=1 permanent=1|failures=3 retryInMs={50|1500}|failures=3 defers=1} saves=1)
      50 retry-task
      0 submit backoffMs=600 (work defers=3 backsOff=1)
      0 submit preset=1 {|retries=1|timeoutMs=250|backoffMs=1600} (work hangs=1 failures=2)`,
  },
];

const DEDUPLICATION: readonly Pattern[] = [
  {
    shared: 'unique={1|2|3|4|6}',
    plan: `0 submit $ count=5 gapMs=450 delayMs={200|600} retries=1 backoffMs=600 (work ms=600 failures={0|1})
      {|50 retry-task waitMs=500}
      100 submit $ durable=1 count=2 gapMs=2400 (sleep ms=2600)`,
  },
  {
    shared: '{debounceMs=1200 maxWaitMs=1600|debounceMs=1200 maxWaitMs=1600|debounceMs=900|unique=7 delayMs=1500}',
    plan: `0 submit $ count={4|6} gapMs={250|700} (work ms=20)
      0 submit durable=1 {debounceMs=900 maxWaitMs=1200|unique=3 delayMs=900} count=3 gapMs=500`,
  },
  {
    plan: `0 submit debounceMs=200 retries=1 backoffMs=2000 (work {ms=1500|failures=1|defers=1 deferMs=1500|ms=900 failures=1})
      700 submit debounceMs={200|2500} count={1|2} (work ms=100)
      0 submit debounceMs=200 durable=1 retries=1 backoffMs=2000 (step) {(sleep ms=2600)|(step defers=1 deferMs=1500)|(work failures=1)}
      700 submit debounceMs=200 durable=1 (step)`,
  },
  {
    plan: `clockSkewMs 0
      0 submit unique=5 count=6 gapMs=800 {|retain=1} (work ms={20|20|2000} failures={0|1})
      0 submit pair=3 (work ms=700)
      50 submit unique=5 durable=1 pair=3 {startWithinMs=300|startWithinMs=300|deadlineMs=300|} (step ms=900)
      {500|800} cancel-task
      1000 submit unique=5 durable=1 count=2 gapMs=900`,
  },
  {
    shared: 'unique={1|2|3|5}',
    plan: `0 submit $ (work hangs=1 deaf=1)
      300 cancel-task
      350 submit $ count=2 gapMs=100 (work ms=100)
      0 submit $ durable=1 deadlineMs=300 (finally (step ms=900) (step ms=1500))
      900 submit $ durable=1 (step)`,
  },
  {
    plan: `0 submit pair=3 (work ms=2800)
      50 submit pair=3 debounceMs=200 maxWaitMs=600 count=3 gapMs=900 (work ms=400)
      1200 submit pair=3 (work ms=400)`,
  },
];

const LIMITS: readonly Pattern[] = [
  {
    plan: `0 set-limit ofKey=1 limit=1
      100 submit pair=3 count=7 (work ms=400)
      300 submit tuned=1 count=7 (work ms=400)
      400 submit pair=3 tuned=1 priority=2`,
  },
  {
    plan: `0 submit slow=3 count=7
      300 submit tokens=2 cost=7 count=7
      400 submit slow=3 tokens=2 cost=7 priority=2`,
  },
  {
    shared: EXCLUSIVE,
    plan: `0 submit durable=1 $ {|serial=2|serial=2|debounceMs=30} {(sleep ms=3300)|(signal sendMs=3300)} (step ms=400)
      300 submit $ retries=1 (work ms={400|1800} {|failures=1|defers=1 deferMs=900})
      600 submit $ (work ms=400)`,
  },
  {
    plan: `0 submit serial=1 retries=1 backoffMs=1600 {(work failures=1)|delayMs=1500|(work defers=1 deferMs=900)|slow=1 count=2}
      100 submit serial=1 count=2 (work ms=200)
      200 submit serial=1 priority=2 {|queue=1}
      0 submit serial=2 durable=1 retries=1 backoffMs=1600 {${LONG_WAIT}|(step defers=1 deferMs=1500)|(work failures=1)}
      100 submit serial=2 {|priority=2}
      {|900 cancel-task again=1}`,
  },
  {
    shared: 'serial=1',
    plan: `0 submit $ timeoutMs=600 retries={0|1} (work hangs=1 deaf=1)
      100 submit $ count=2 (work ms=200)`,
  },
  {
    shared: 'preset=4',
    plan: `0 submit $ count=3 (work ms=300 failures={0|1})
      {0|100} submit $ {|priority=2} count=2 (work ms=200)
      200 submit serial=4 keepOrder=1 (work ms=100)
      {|100 ${FAILOVER}|500 ${FAILOVER}}`,
  },
  {
    shared: 'serial=1 {keepOrder=1|keepOrder=1 durable=1|preset=3}',
    plan: `0 submit $ retries=2 backoffMs=1600 (work {failures=1|failures=2|failures=3|defers=1 deferMs=2500})
      100 submit serial=1 {|priority=2|keepOrder=1} count=2 (work ms=200)
      {|||600 cancel-task|600 start-task}
      {|500 ${FAILOVER}}`,
  },
  {
    plan: `0 submit preset=2 pinned=1 {|retries=2} (work {failures=1|defers=1 deferMs=300})
      {|200 retry-task}
      0 submit preset=2 pinned=1 {|delayMs=200} {|deadlineMs=2300} (work ms=3500)
      0 submit {|durable=1} (child preset=2 (work ms=1500))
      {|900 ${WORKER_EXIT}}`,
  },
  {
    shared: '{pair=1|pair=3|queue=2|pair=1 queue=2|gpu=1 pinned=1}',
    plan: `0 submit $ count=3 (work ms=900)
      {|600 cancel-task}
      400 submit $ priority={0|2} {|shards=2} (work ms=400)
      100 submit {pair=2|serial=1 $} (work ms=400)`,
  },
  {
    plan: `0 set-limit ofKey={0|1} limit=1
      300 submit tuned=1 queue=4 count=4 (work ms=900)
      600 set-limit ofKey=0 limit={0|2}
      700 set-limit ofKey=1 limit={0|2}`,
  },
  {
    shared: RATED,
    plan: `0 submit $ count=2 retries=1 backoffMs=1 (work {|failures=1|defers=1})
      100 submit $ {|durable=1 (sleep ms=2100)}
      100 submit {slow=2|tokens=2 cost=7}
      {500|5000} submit $ count=3 priority={0|1}`,
  },
  {
    plan: `0 submit tokens=1 cost={15|20}
      100 submit tokens=1 cost={12|20} priority={0|2} {|metered=1|slow=3}
      {|900 cancel-task}
      500 submit tokens=1 cost={1|4} count=5 gapMs=400`,
  },
  {
    plan: `0 submit pair=2 {|tuned=1} {(work|durable=1 (step} ms=100 defers=1 deferMs=1500 holds=1)
      {|0 submit pair=2 (work ms=200 defers=1 deferMs={300|2500} holds=1)}
      400 submit pair=2
      400 submit pair=1 tuned=1
      {|700 release-holds}`,
  },
];

const FAN_OUTS: readonly Pattern[] = [
  {
    plan: `0 submit {shards=3|shards=4 parallel=2} {|tagged=1 tenant=1 priority=1|retain=1|queue=2|delayMs=700|unique=1} (work ms={900|2600} uneven=1)
      0 submit eachHost=1 startWithinMs=9000 {|pinned=1|parallel=1} {|retries=1} (work ms=400 failures={0|1} uneven=1)`,
  },
  {
    plan: `0 submit ${FAN_OUT} {(work|timeoutMs=250 (work hangs=1|durable=1 (step) (step} failures=1 uneven=1)
      50 retry-task fresh={0|0|1}`,
  },
  {
    plan: `0 submit ${FAN_OUT} {|deadlineMs=900} {(work hangs=1)|durable=1 (step) (finally (sleep ms=4000) (step ms=400))}
      {400|2600} cancel-task force={0|0|1} child={0|0|1}`,
  },
];

const RETENTION: readonly Pattern[] = [
  {
    plan: `0 submit durable=1 (child {|once=1}) (sleep ms={20|2600}) (step failures=1)
      600 delete-task child=1
      700 retry-task fresh={0|0|1}
      0 submit durable=1 (child unique=6 (work ms=2500))
      100 submit durable=1 pair=3 (child unique=6)
      2900 delete-task child=1
      200 submit pair=3 (work ms=1500)`,
  },
  {
    plan: `retainMax {3|5}
      0 submit {durable=1 (child {once=1|durable=1 (child)}) {|(sleep ms=2600)} (step failures=1)|durable=1 (child) (step failures=1)|shards=2 (work failures=1 uneven=1)}
      50 retry-task waitMs=3500
      0 submit (work failures=1)
      400 submit count=7 gapMs={0|200}`,
  },
  {
    plan: `0 submit metered=1 unique=5 retain=1
      0 submit retain={1|2|3} count=2 (work failures={0|1})
      {|50 retry-task waitMs=900}
      0 submit durable=1 retain={0|2} (child retain=1) {|(sleep ms=2600)} (step failures=1)
      50 {retry-task waitMs=2500|delete-task}`,
  },
];

/** These disturb the cluster, so they come last in a plan. */
const RECOVERIES: readonly Pattern[] = [
  {
    plan: `workers 2
      0 submit eachHost=1 startWithinMs=1500 {|parallel=1} {(work ms=1500)|durable=1 (step) (sleep ms=4000)}
      700 w2 {leave|leave|kill downMs=10}`,
  },
  {
    plan: `0 submit {slow=2|tokens=2 cost=40} count=3
      0 submit pair=2 (work defers=1 deferMs=6000 holds=1)
      200 submit pair=2
      0 submit {pair=3|serial=1} count=2 (work ms=3500)
      {400|1200} ${FAILOVER}`,
  },
  {
    plan: `0 submit durable=1 serial=2 {|deadlineMs=9000|startWithinMs=1500} (step) (finally {(sleep ms=10000)|(signal sendMs={3000|10000})|(child (work ms={3000|10000}))} (step))
      {|2700 cancel-task}
      100 submit serial=2 {|startWithinMs=9000}
      0 submit {delayMs=9000|(work defers=1 deferMs=9000)}
      2600 ${FAILOVER}`,
  },
  {
    plan: `0 submit pinned=1 serial=1 {once=1|retries=1|retries=1 startWithinMs=500} (work ms=1500 failures=2 saves=1)
      100 submit serial=1
      0 submit pinned=1 durable=1 (step) (finally (step ms=900 failures=2 attempts=3 stepBackoffMs=10) (step ms=900) (step))
      {|300 cancel-task}
      {|0 submit shards=3 parallel=1 (work ms=400)}
      700 ${WORKER_EXIT}
      {||1400 ${WORKER_EXIT}}`,
  },
  {
    // A new primary inherits more running tasks than it reads at once.
    shared: '(work ms=3300)',
    plan: `0 submit {pair=1|queue=2} count=3 $
      0 submit {pair=2|gpu=1 pinned=1} count=3 $
      0 submit pair=3 count=2 $
      0 submit serial=1 count=2 $
      0 submit {deadlineMs=7000 (work ms=8000)|unique=2 count=2 gapMs=200 $}
      {400|2400} primary stop downMs=10`,
  },
  {
    // The events occur while there is no primary, unless the cluster has a standby.
    shared:
      '(child {delayMs=8000|delayMs=8000|(work ms=8000)|durable=1 (child delayMs=8000)|(child (child leaves=1 delayMs=8000)) (work ms=8000)})',
    plan: `0 submit durable=1 (signal sendMs=2600)
      150 stray-signal
      0 submit durable=1 {({gather|race} (child (work ms={20|2600})) (child (work ms={2600|8000})))|(race (signal unsent=1 waitMs=8000) (sleep ms=2600))}
      {0|1000|1000} submit durable=1 (finally $ {|(step)|(step ms=4500)})
      2600 cancel-task force={0|0|0|1}
      {0|1000} submit {$|shards=2 (work ms=8000)|durable=1 (step) (finally (sleep ms=8000) (step))}
      2600 cancel-task {cascade=1|force=1}
      0 submit {startWithinMs|deadlineMs}=300 delayMs=2400
      2300 primary stop downMs=700`,
  },
];

export const PATTERNS = [
  STEPS,
  WAITS,
  CHILDREN,
  CANCELLATIONS,
  COMPENSATIONS,
  DEADLINES,
  DEDUPLICATION,
  LIMITS,
  FAN_OUTS,
  RETENTION,
  RECOVERIES,
].flat();
