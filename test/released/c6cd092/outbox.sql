CREATE TABLE "reeve_outbox" (
  seq        bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  id         text NOT NULL UNIQUE,
  request    text NOT NULL,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  state      text NOT NULL DEFAULT 'ready',
  error      text
);
CREATE INDEX "reeve_outbox_state" ON "reeve_outbox" (state, seq);
CREATE TABLE "reeve_outbox_owner" (
  id        integer PRIMARY KEY,
  name      text NOT NULL,
  outbox_id text NOT NULL,
  table_id  text NOT NULL,
  term      text NOT NULL
);
INSERT INTO reeve_outbox (id, request) VALUES ('01a2f80f-f5ed-7347-b116-96ce053b0889', '{"v":1,"tags":{"customer":"s\u00fcd"},"handler":"work","payload":"outbox"}');
