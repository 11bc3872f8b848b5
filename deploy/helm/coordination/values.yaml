# docs/operate/kubernetes.md explains how to use these values.

# All objects are named after the release: RELEASE, RELEASE-nameOverride, or fullnameOverride. Another name has other volumes.
nameOverride: ""
fullnameOverride: ""
# Labels for all objects and pods.
commonLabels: {}

# ensemble, standalone or postgresql. A release cannot change its mode.
mode: ensemble
# An ensemble needs 3 servers to survive one failure, and 5 for two. Change it with `helm upgrade`, never with `kubectl scale`.
# replicaCount overrides it.
replicas: 3

# As a dependency, the chart also reads global.imageRegistry, global.imagePullSecrets and global.defaultStorageClass.
image:
  registry: ""
  repository: coordination
  # By default, the version of the chart.
  tag: ""
  digest: ""
  # By default IfNotPresent if you name a registry or a repository. Otherwise Never, because the image is not published.
  pullPolicy: ""
  pullSecrets: []

# A Secret with the keys "superuser" (USER:PASSWORD) and, for an ensemble, "ensemble-secret". By default the chart creates one,
# and never deletes it. That needs a cluster, so `helm template` fails without this value.
existingSecret: ""

# Options of the silos, such as "tick-time: 1000": see docs/reference/options.md.
options: {}

ensemble:
  # Admits a server with a new, empty volume without `coordination ensemble replace`.
  autoReplace: true
  # The --leader-priority of each pod, from the first on. With [1], the pod 0 leads whenever it is healthy.
  leaderPriorities: []
  # `helm upgrade` changes nothing while a server is unhealthy, since it restarts the others. Set false to repair that server,
  # and delete its pod right after the upgrade: see "Repair a server" in docs/operate/kubernetes.md.
  upgradeNeedsHealth: true
  # How long a hook waits for the servers. Give Helm a --timeout that is a minute longer.
  waitSeconds: 240
  # How long a pod that has to stop continues to serve while another server is unhealthy.
  stopDelaySeconds: 120

postgresql:
  # A Secret with the keys "connection-string" and, optionally, "password".
  existingSecret: coordination-database

# The data folder of each pod, except with PostgreSQL. Kubernetes does not allow an upgrade to change these.
storage:
  size: 10Gi
  # Empty for the cluster's default class, or "-" for volumes without a class.
  className: ""

tls:
  # A Secret with the keys tls.crt and tls.key. Client certificates and "silos" also need ca.crt.
  existingSecret: ""
  # Opens the port 2281 for ZooKeeper clients with TLS.
  clients: false
  # Whether these clients present certificates: none, want or need.
  clientAuth: need
  # false leaves the port 2181 out of the Service, and the network policy closes it for clients.
  plainClients: true
  # Mutual TLS between silos and for Orleans clients. The certificate needs the name silo.coordination.
  silos: false
  # HTTPS for probes, metrics and the console.
  http: false

backup:
  enabled: false
  intervalMinutes: 1440
  keep: 7
  # The silos also write the changes of each minute, unless this is false. A backup-program in options needs true or false.
  changes: null
  # The leader writes the backups, so all pods mount one volume. By default the chart creates a claim, and never deletes it.
  existingClaim: ""
  size: 10Gi
  # With more than one pod, the class must support ReadWriteMany.
  className: ""

# These need the Prometheus Operator.
monitoring:
  serviceMonitor: false
  # The rules of deploy/monitoring/alerts.yml, for this release.
  alerts: false
  interval: 15s
  # The labels by which your Prometheus selects both objects.
  labels: {}
  # How Prometheus verifies the certificate of tls.http.
  tlsConfig: {}

service:
  type: ClusterIP
  port: 2181
  annotations: {}

gateway:
  # Opens the port 30000 for Orleans clients, with the ClusterIP Service NAME-gateway. Without tls.silos, it needs
  # tls.plainClients, and peers in the network policy.
  enabled: false

# Listens on IPv6, too. A cluster with only IPv6 needs it.
ipv6: false

networkPolicy:
  enabled: true
  # The peers that may use the client ports; by default all.
  clientsFrom: []
  # The peers that may use the gateway, with gateway.enabled; by default those of clientsFrom.
  gatewayFrom: []
  # The peers that may use the HTTP port, with monitoring.serviceMonitor.
  metricsFrom:
    - namespaceSelector: {}
      podSelector:
        matchLabels:
          app.kubernetes.io/name: prometheus
  # Further rules, such as for the console (port 8080).
  extraIngress: []

# preferred, or required: a pod then waits rather than share a node, or make the zones uneven.
spread:
  zones: preferred
  nodes: preferred

# A rolling update stops the next pod when this one has been ready at least so long. It has started Orleans by then, and its
# clients have reconnected. Not all versions of Kubernetes wait, so each pod of a cluster also serves so long before it stops.
minReadySeconds: 10
# How long a silo may load its data before Kubernetes restarts it.
startSeconds: 600

# The silo's memory limits follow the limit of the container. Set a CPU limit only if a quota requires it: throttling delays writes.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
# Leaves out runAsUser and fsGroup, which OpenShift assigns.
openShift: false
# Replaces keys of the default, which has a read-only root, no capabilities and no privilege escalation.
containerSecurityContext: {}

# A podAntiAffinity replaces spread.nodes, and these constraints replace spread.zones. Hooks get only the nodeAffinity.
affinity: {}
topologySpreadConstraints: []
# These also apply to the pods of hooks.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
serviceAccountName: ""

# The Jobs that resize an ensemble, and the pod of `helm test`.
hooks:
  # These override podLabels and podAnnotations. A hook never completes beside a sidecar that is an ordinary container.
  podLabels: {}
  podAnnotations: {}
  # Replaces keys of the default: requests of 100m and 128Mi, a memory limit of 256Mi, and the silos' CPU limit if they have one.
  resources: {}

# Arguments of the silo. The variables and volumes are also those of the hooks, which connect as clients.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
