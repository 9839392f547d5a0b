# The part that compute silos and gateways share. 
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    spec:
      serviceAccountName: bloomcoin-silo
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/part-of: bloomcoin
          matchLabelKeys: [app.kubernetes.io/component, pod-template-hash]
      initContainers:
        # Updates the database schema. If that fails, the silo does not start and nothing has changed.
        - name: migrate
          image: bloomcoin
          args: [--migrate]
          env: &environment
            - name: DOTNET_ENVIRONMENT
              value: Cluster
            - name: Bloom__Network
              value: /network/network.json
            - name: Bloom__Cluster__SiloName
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: Bloom__Cluster__AdvertisedAddress
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: Bloom__Storage__ConnectionString
              valueFrom:
                secretKeyRef:
                  name: bloomcoin-secrets
                  key: postgres-connection-string
            - name: Bloom__Http__Token
              valueFrom:
                secretKeyRef:
                  name: bloomcoin-secrets
                  key: dashboard-token
          resources: &small
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              cpu: "1"
              memory: 512Mi
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts: &mounts
            - name: appsettings
              mountPath: /app/appsettings
              readOnly: true
            - name: network
              mountPath: /network
              readOnly: true
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
      containers:
        - name: silo
          image: bloomcoin
          env: *environment
          ports:
            - name: http
              containerPort: 8080
            - name: silo
              containerPort: 11111
            - name: client
              containerPort: 30000
          # /health/live fails only if the process hangs. /health/ready also needs the database, which a restart would not repair.
          startupProbe:
            httpGet:
              path: /health/live
              port: http
            periodSeconds: 2
            failureThreshold: 150   # the kubelet goes on counting when a container restarts
          livenessProbe:
            httpGet:
              path: /health/live
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/ready
              port: http
            periodSeconds: 2
            timeoutSeconds: 3
            # All silos fail this probe while the chain moves to another pod, which takes up to 20 s. They must stay in their Services.
            failureThreshold: 20
          securityContext: *confined
          volumeMounts: *mounts
      volumes:
        - name: appsettings
          configMap:
            name: bloomcoin-appsettings
        - name: network
          configMap:
            optional: true # not needed if an overlay sets Bloom__Network to mainnet or devnet
            name: bloomcoin-network
        # For temporary files. Everything that must survive the pod is in the database.
        - name: data
          emptyDir:
            sizeLimit: 64Mi
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
