# Three nodes on Kubernetes. Push the image to a registry that your cluster can reach, and set its name and tag below. Then:
#
#   kubectl create secret generic todod --from-literal=secret="$(bin/todod secret)"
#   kubectl apply -f deploy/kubernetes.yaml
#   kubectl exec todod-0 -- /todod user add ann    # prints a link for you
#   kubectl port-forward service/todod 8443:443    # open the link with localhost:8443 as its host
#
# For an ingress, set TODOD_PROXY to the network of its pods, such as 10.0.0.0/8. The ingress connects to the nodes over HTTPS.
# Then give the cluster its name, or links lead to a pod:
#
#   kubectl exec todod-0 -- /todod setup --proxy 10.0.0.0/8 todo.example.org
#
# Read docs/upgrades.md before you change the image. From a release before 0.12.0, the update needs your help.
apiVersion: v1
kind: Service
metadata:
  name: todod-nodes # gives each node a DNS name, even before it is ready, so that the nodes can find each other
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: todod}
  ports:
    - {name: clients, port: 5454}
    - {name: nodes, port: 7454}
---
apiVersion: v1
kind: Service
metadata:
  name: todod
spec:
  selector: {app: todod}
  ports:
    - {name: https, port: 443, targetPort: 5454}
---
apiVersion: v1
kind: Service
metadata:
  name: todod-stale # for reads with ?consistency=stale; it also leads to nodes without a leader, so it answers without a majority
spec:
  publishNotReadyAddresses: true
  selector: {app: todod}
  ports:
    - {name: https, port: 443, targetPort: 5454}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: todod
spec:
  maxUnavailable: 1 # two of three nodes are a majority
  selector:
    matchLabels: {app: todod}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: todod
spec:
  serviceName: todod-nodes
  replicas: 3
  podManagementPolicy: Parallel # the first start needs all three
  selector:
    matchLabels: {app: todod}
  template:
    metadata:
      labels: {app: todod}
    spec:
      enableServiceLinks: false # the Service would set TODOD_PORT, which todod reads as --port
      terminationGracePeriodSeconds: 20
      securityContext: # with that of the container, this meets the restricted Pod Security level
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints: # a machine failure must not take down two nodes
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: todod}
      containers:
        - name: todod
          image: todod:0.15.0 # without a tag, each start of a pod would pull the image
          env:
            - name: TODOD_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # The full name, because the cluster's CA signs only names in private domains such as .local.
            - {name: TODOD_ADVERTISE_HTTP, value: "https://$(TODOD_ID).todod-nodes.$(NAMESPACE).svc.cluster.local:5454"}
            - {name: TODOD_ADVERTISE_RAFT, value: "$(TODOD_ID).todod-nodes:7454"}
            - {name: TODOD_BACKUP_DIR, value: /data/backups}
            - {name: TODOD_KEEP, value: "2"} # daily backups, which share the volume with the data
            - {name: TODOD_BOOTSTRAP_EXPECT, value: "3"}
            - {name: TODOD_JOIN, value: "todod-0.todod-nodes:7454,todod-1.todod-nodes:7454,todod-2.todod-nodes:7454"}
            - {name: TODOD_SECRET_FILE, value: /secret/secret}
          ports:
            - {containerPort: 5454}
            - {containerPort: 7454}
          livenessProbe:
            httpGet: {path: /livez, port: 5454, scheme: HTTPS}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe: # updates and drains go on once this passes, so a pod that is cut off or behind must fail it
            httpGet: {path: /readyz, port: 5454, scheme: HTTPS}
            periodSeconds: 5
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 256Mi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /secret, readOnly: true}
      volumes:
        - name: secret
          secret: {secretName: todod}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 5Gi}
