# What the stand-in's cluster has while a wait is stuck. Nothing that is named harmless is a reason to wait.
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: Pod
    metadata: { name: customers, uid: a }
    spec: { nodeName: node }
    status:
      phase: Pending
      containerStatuses:
        - { name: customers, ready: false, lastState: {}, state: { waiting: { reason: ErrImagePull, message: "not found\nat all" } } }
  - apiVersion: v1
    kind: Pod
    metadata: { name: large, uid: b }
    spec: { volumes: [{ name: tmp, emptyDir: {} }, { name: data, persistentVolumeClaim: { claimName: data } }] }
    status:
      phase: Pending
      conditions: [{ type: PodScheduled, status: "False", message: "0/1 nodes are available: 1 Insufficient memory." }]
  - apiVersion: v1
    kind: Pod
    metadata: { name: crashing, uid: c }
    spec: { nodeName: node }
    status:
      phase: Pending
      initContainerStatuses:
        - name: migrate
          ready: false
          lastState: { terminated: { exitCode: 2, reason: Error } }
          state: { waiting: { reason: CrashLoopBackOff } }
      containerStatuses: [{ name: silo, ready: false, lastState: {}, state: { waiting: { reason: PodInitializing } } }]
  - apiVersion: v1
    kind: Pod
    metadata: { name: starting, uid: d }
    spec: { nodeName: node }
    status:
      phase: Running
      initContainerStatuses: [{ name: harmless, ready: true, lastState: {}, state: { terminated: { exitCode: 0, reason: Completed } } }]
      containerStatuses: [{ name: silo, ready: false, lastState: {}, state: { running: { startedAt: "2027-01-01T00:00:00Z" } } }]
  - { apiVersion: v1, kind: Pod, metadata: { name: new, uid: e }, spec: {}, status: { phase: Pending } }
  - { apiVersion: v1, kind: Pod, metadata: { name: leaving, uid: f, deletionTimestamp: "2027-01-01T00:00:00Z" }, spec: {}, status: {} }
  - apiVersion: v1
    kind: Pod
    metadata: { name: evicted, uid: g }
    spec: { nodeName: node }
    status: { phase: Failed, reason: Evicted, message: low on disk }
  - apiVersion: v1
    kind: Pod
    metadata: { name: harmless-silo, uid: h }
    spec: { nodeName: node }
    status: { phase: Running, containerStatuses: [{ name: silo, ready: true }] }
  - apiVersion: v1
    kind: Pod
    metadata: { name: harmless-job, uid: i }
    spec: { nodeName: node }
    status: { phase: Succeeded, containerStatuses: [{ name: job, ready: false }] }
  - { apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data, uid: j }, status: { phase: Pending } }
  - { apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: harmless, uid: k }, status: { phase: Pending } }
  - { apiVersion: apps/v1, kind: Deployment, metadata: { name: harmless, uid: l }, status: {} }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: gateway, uid: m }
    status: { conditions: [{ type: Available, message: harmless }, { type: ReplicaFailure, message: exceeded quota }] }
