# A pod from which you can use bloom, and an example for your own client application. ../README.md defines kube:
#   kube apply -f deploy/kubernetes/client/pod.yaml
#   kube --namespace bloomcoin wait pod/client --for condition=Ready --timeout 5m
#   kube --namespace bloomcoin exec client -- bloom status
# The namespace enforces the Pod Security level restricted, which a pod of kubectl run does not meet.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: bloomcoin
  labels:
    # Network policies admit pods with this label to the silos.
    bloomcoin/client: "true"
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 1654
    runAsGroup: 1654
    fsGroup: 1654
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: client
      image: bloomcoin:dev
      command: [bloom, watch]
      env:
        - name: BLOOM_NODE
          value: http://http
        # For an application that uses the package BloomCoin.Client.
        - name: Bloom__Client__Gateways__0
          value: silos:30000
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          cpu: "1"
          memory: 256Mi
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: tmp
      emptyDir: {}
