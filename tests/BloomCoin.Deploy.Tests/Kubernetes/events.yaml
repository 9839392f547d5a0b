# The events of objects.yaml, and one of a former pod with the same name.
apiVersion: v1
kind: List
items:
  - { apiVersion: v1, kind: Event, metadata: { name: customers.0 }, involvedObject: { name: customers, uid: a },
      type: Normal, reason: Pulling, message: Pulling image }
  - { apiVersion: v1, kind: Event, metadata: { name: customers.1 }, involvedObject: { name: customers, uid: a },
      type: Warning, reason: Failed, message: Failed to pull image }
  - { apiVersion: v1, kind: Event, metadata: { name: customers.2 }, involvedObject: { name: customers, uid: z },
      type: Warning, reason: Failed, message: harmless }
  - { apiVersion: v1, kind: Event, metadata: { name: data.3 }, involvedObject: { name: data, uid: j },
      type: Normal, reason: FailedBinding, message: no storage class is set }
