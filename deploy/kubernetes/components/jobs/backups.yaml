# Most storage classes create the disk when the first job needs it. It is deleted with the namespace.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 32Gi
