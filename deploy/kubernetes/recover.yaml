# Runs "namesrv recover" on the volume of a stopped peer. docs/kubernetes.md says when and how.
apiVersion: v1
kind: Pod
metadata: {name: namesrv-recover}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: recover
      image: namesrv:latest # replace by the image of the peers
      imagePullPolicy: IfNotPresent
      args: [recover, --data-dir, /data]
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /data}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-namesrv-0}
