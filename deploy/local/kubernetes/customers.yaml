# The pod of ./dev kubernetes test, into which the test copies two programs. It pays through the Service, as an application would.
apiVersion: v1
kind: Pod
metadata:
  name: customers
  labels:
    bloomcoin/client: "true"
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 1654
    runAsGroup: 1654
    fsGroup: 1654
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: customers
      image: mcr.microsoft.com/dotnet/runtime:10.0
      workingDir: /tmp
      command:
        - sh
        - -c
        - |
          until [ -e copied ]; do sleep 1; done
          export BLOOM_TOKEN="$(cat token)"
          exec dotnet BloomCoin.Crowd/bin/Release/net10.0/BloomCoin.Crowd.dll pay http://http treasury.key 20
      env:
        - name: Bloom__Client__Gateways__0
          value: silos:30000
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          memory: 512Mi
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
