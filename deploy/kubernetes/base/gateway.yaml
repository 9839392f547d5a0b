# Holds the connections of peers and stores nothing. The autoscaler sets the number of pods: replicas here would reset it at every apply.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
  labels:
    app.kubernetes.io/component: gateway
spec:
  # A new silo is slow until it has compiled its code. A rollout waits that long for each pod, so that the others are warm.
  minReadySeconds: 90
  selector:
    matchLabels:
      app.kubernetes.io/part-of: bloomcoin
      app.kubernetes.io/component: gateway
  template:
    metadata:
      labels:
        app.kubernetes.io/component: gateway
    spec:
      # 15 s of preStop, and up to 35 s to finish sending answers and to leave the cluster.
      terminationGracePeriodSeconds: 60
      containers:
        - name: silo
          lifecycle:
            # The pod accepts peers until load balancers send no new ones. Azure's asks every 5 s, and removes a node after two failures.
            preStop:
              sleep:
                seconds: 15
          env:
            - name: Bloom__Roles
              value: Gateway
          ports:
            - name: peers
              containerPort: 8333
          resources:
            requests:
              # The target of the autoscaler. Kubernetes adds nodes by requests, not by load.
              cpu: 700m
              memory: 512Mi
            limits:
              cpu: "2"
              # Enough for all bounds at once (docs/limits.md).
              memory: 4096Mi
