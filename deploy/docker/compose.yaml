# A three-machine cluster in containers that survives the loss of any one machine. For evaluation and tests only:
# all processes share one password, and nothing is encrypted. Other clients set REEVE_AUTH=sasl:reeve:PASSWORD.
#   export REEVE_PASSWORD=$(openssl rand -hex 32)
#   docker compose up --detach --wait
#   docker compose exec master-a reeve status
name: reeve

x-reeve: &reeve
  image: reeve # built from the Dockerfile in this directory
  pull_policy: never
  init: true
  restart: unless-stopped
  environment:
    REEVE_CONNECT: coordinator-a:2181,coordinator-b:2181,coordinator-c:2181
    REEVE_AUTH: sasl:reeve:${REEVE_PASSWORD:?set it to the output of openssl rand -hex 32}

x-coordinator: &coordinator
  <<: *reeve
  entrypoint:
    - sh
    - -ec
    - |
      umask 077
      password=$${REEVE_AUTH#sasl:reeve:}
      echo "$$0" > myid
      echo "$$password" > ensemble.secret
      echo "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_reeve=\"$$password\"; };" > jaas.conf
      exec reeve coordinator --config /etc/reeve/zoo.cfg
  configs: [{ source: zoo.cfg, target: /etc/reeve/zoo.cfg }]
  healthcheck: { test: [CMD-SHELL, 'reeve znode ls / --connect "$$HOSTNAME:2181"'], start_period: 30s }

x-master: &master
  <<: *reeve
  command: [master, --metrics-port, "7000", --metrics-host, "*"]
  healthcheck: &healthz
    test:
      [
        CMD,
        node,
        -e,
        "fetch(`http://$${process.env.HOSTNAME}:7000/healthz`).then(({ ok }) => process.exit(ok ? 0 : 1))",
      ]
    start_period: 30s

x-agent: &agent
  <<: *reeve
  stop_grace_period: 40s
  healthcheck: *healthz

services:
  coordinator-a: { <<: *coordinator, command: ["1"], volumes: ["a:/data"], ports: ["127.0.0.1:2181:2181"] }
  coordinator-b: { <<: *coordinator, command: ["2"], volumes: ["b:/data"] }
  coordinator-c: { <<: *coordinator, command: ["3"], volumes: ["c:/data"] }
  master-a: *master
  master-b: *master
  master-c: *master
  agent-a: { <<: *agent, command: [agent, --label, machine=a, --memory, 1G, --port, "7000", --stop-workers, 30s] }
  agent-b: { <<: *agent, command: [agent, --label, machine=b, --memory, 1G, --port, "7000", --stop-workers, 30s] }
  agent-c: { <<: *agent, command: [agent, --label, machine=c, --memory, 1G, --port, "7000", --stop-workers, 30s] }
  # SQLite on one machine. While it is down, tasks still run, and archived ones cannot be read.
  # Large values are refused until you add --blobs s3://BUCKET/PREFIX.
  history:
    <<: *reeve
    command: [history, --data-dir, /data, --port, "7000", --host, "*", --plain]
    volumes: ["history:/data"]
    healthcheck: *healthz

volumes: { a: {}, b: {}, c: {}, history: {} }

configs:
  zoo.cfg:
    content: |
      dataDir=/data
      java.security.auth.login.config=/data/jaas.conf
      reeve.ensembleSecretFile=/data/ensemble.secret
      initLimit=10
      maxClientCnxns=0
      admin.enableServer=false
      4lw.commands.whitelist=srvr,mntr
      server.1=coordinator-a:2888:3888;coordinator-a:2181
      server.2=coordinator-b:2888:3888;coordinator-b:2181
      server.3=coordinator-c:2888:3888;coordinator-c:2181
