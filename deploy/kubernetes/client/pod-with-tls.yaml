# The same as pod.yaml for silos that use TLS, as in overlays/aks. Replace the image by that of your silos. ../README.md defines kube.
# The Secret has the certificate of an application, which the port for silos refuses. deploy/azure/up creates it; otherwise run:
#   kube --namespace bloomcoin create secret generic bloomcoin-client-tls --from-file app.crt --from-file app.key --from-file ca.crt
#   kube apply -f deploy/kubernetes/client/pod-with-tls.yaml
#   kube --namespace bloomcoin exec client -- bloom status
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
      image: example.azurecr.io/bloomcoin:VERSION
      command: [bloom, watch]
      env:
        - name: BLOOM_NODE
          value: http://http
        # For an application that uses the package BloomCoin.Client.
        - name: Bloom__Client__Gateways__0
          value: silos:30000
        - name: Bloom__Client__Tls__Certificate
          value: /tls/app.crt
        - name: Bloom__Client__Tls__Key
          value: /tls/app.key
        - name: Bloom__Client__Tls__Authority
          value: /tls/ca.crt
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
        - name: tls
          mountPath: /tls
          readOnly: true
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: tls
      secret:
        secretName: bloomcoin-client-tls
        defaultMode: 0440
    - name: tmp
      emptyDir: {}
