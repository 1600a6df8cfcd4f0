# The guide is docs/operations/kubernetes.md. Every component also takes the keys of `pod`, which override them.
# The lists env, envFrom, volumes and volumeMounts add up instead.

# An image built from deploy/docker/Dockerfile. None is published, so set your own repository.
# Put the tag in quotes. It defaults to the chart's version.
image: { repository: localhost/reeve, tag: "", pullPolicy: IfNotPresent }
imagePullSecrets: []
clusterDomain: cluster.local

# The addresses of an existing Apache ZooKeeper, such as "zk-0.zk:2181,zk-1.zk:2181". It replaces the coordinators.
zookeeper: ""
root: /reeve

tls:
  # A Secret with the keys ca.crt and tls-combined.pem (private key and certificate). Only coordinators mount the latter.
  secretName: ""
  # A Secret with the keys tls.crt and tls.key, from the same CA, with which workers and consoles serve whole task logs.
  # Tasks can read it, so give it a name that no other server has, such as logs.reeve.invalid.
  logsSecretName: ""

roles:
  # A Secret with the keys operator, master, worker and submitter, each "digest:USER:PASSWORD" with a random password of
  # 20 or more characters. A Job applies the roles.
  # Without TLS, it also needs the key ensemble, with the output of "openssl rand -hex 32". Required, unless allowAnonymous is set.
  secretName: ""

# Admit every pod that can reach the coordinators. Without roles, it then has full access.
allowAnonymous: false

pod:
  annotations: {}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  nodeSelector: {}
  tolerations: []
  affinity: {}
  serviceAccountName: ""
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    seccompProfile: { type: RuntimeDefault }
  readOnlyRootFilesystem: true

coordinator:
  # 1, 3 or 5. Do not change it after the install: the chart does not reconfigure the ensemble.
  replicas: 3
  storage: { size: 10Gi, className: "" }
  # Additional zoo.cfg settings.
  config: {}
  # Without limits.memory, a coordinator takes its request (at least 512Mi) as its memory limit.
  # It refuses new work at half of what remains after 160Mi: at 432Mi of data with 1Gi.
  resources:
    requests: { cpu: 250m, memory: 1Gi }

master:
  replicas: 2
  # Additional flags of "reeve master", such as [--retain, 1d].
  args: []
  resources:
    requests: { cpu: 250m, memory: 512Mi }

# One Deployment per entry. Each takes the keys of `workerDefaults`:
#   mail:
#     image: { repository: registry.example.com/shop, tag: "42" }
#     command: [node_modules/.bin/reeve]
#     handlers: [dist/handlers.js]
#     queues: [mail]
workers: {}

workerDefaults:
  # The reeve program in the image.
  command: [reeve]
  handlers: []
  # Whether to run command tasks. Anyone who can submit tasks can then run any program in these pods.
  commands: false
  queues: [default]
  slots: 4
  # Above 0, it replaces `slots`, and tasks share a few processes.
  concurrency: 0
  # Additional flags of "reeve worker".
  args: []
  replicas: 2
  # How long running tasks may take to finish when a pod stops.
  drainSeconds: 30
  # How long at-most-once tasks may take instead. The pod's grace period follows from the longer of the two.
  finishOnceSeconds: 3600
  # Scales on the backlog of `queues`. Requires KEDA and `prometheus.url`.
  autoscaling: { enabled: false, minReplicas: 1, maxReplicas: 10 }
  resources:
    requests: { cpu: 250m, memory: 512Mi }

console:
  enabled: true
  replicas: 2
  # The https:// address of your Ingress or Gateway. Without it, the console serves plain HTTP inside the cluster.
  publicUrl: ""
  # A Secret whose key "key" holds 64 hexadecimal digits that sign browser sessions. By default, the consoles derive one from the cluster.
  keySecretName: ""
  # Single sign-on, which needs `publicUrl` and `grants`. `secretName` is a Secret whose key "client-secret" holds the client secret.
  # `caSecretName` has a private CA in ca.crt.
  oidc: { issuer: "", clientId: "", secretName: "", caSecretName: "" }
  # The rights of users, such as "group:on-call=read,payloads,operate".
  grants: []
  # Whether sign-in links work.
  links: true
  # Additional flags of "reeve console".
  args: []
  resources:
    requests: { cpu: 100m, memory: 256Mi }

history:
  enabled: true
  # A Secret whose key "url" holds a PostgreSQL URL. Without it, one pod keeps SQLite on a volume.
  databaseSecretName: ""
  # The number of pods with PostgreSQL.
  replicas: 2
  # Keeps large values in S3, such as s3://bucket/reeve?region=eu-west-1, instead of PostgreSQL.
  # With neither, several coordinators refuse large values. If the volume is replicated, `args: [--blobs, disk]` keeps them there.
  # Without a role, `secretName` has the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. `caSecretName` has a private CA in ca.crt.
  blobs: { url: "", secretName: "", caSecretName: "" }
  # Creates a service account for history with these annotations, such as eks.amazonaws.com/role-arn.
  serviceAccountAnnotations: {}
  # The retention period and the maximum size of the audit log. Defaults: 1y and 1G.
  audit: { retain: "", retainSize: "" }
  # The volume for SQLite. It must exceed --retain-size (10G), the audit log (1G) and --min-free (1G), plus a day of large values.
  storage: { size: 16Gi, className: "" }
  # A Secret with the keys tls.crt and tls.key, issued by the CA in `tls.secretName` for the history Service.
  tlsSecretName: ""
  # Serves plain HTTP although `tls.secretName` is set.
  plain: false
  # Additional flags of "reeve history", such as [--retain, 90d].
  args: []
  resources:
    requests: { cpu: 250m, memory: 384Mi }

prometheus:
  # Creates a PodMonitor for the Prometheus Operator.
  podMonitor: { enabled: false, labels: {} }
  # The server that KEDA queries.
  url: ""
  # Label matchers that select this release's series. The default fits the PodMonitor.
  selector: 'namespace="{{ .Release.Namespace }}",app_kubernetes_io_instance="{{ .Release.Name }}"'
