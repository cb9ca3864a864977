# A temporary Pod that mounts lldap's volume, so that you can edit its SQLite database. Stop lldap
# first, as docs/run/older-lldap.md says. The Pod meets the restricted Pod Security Standard, and
# uses the SQLite library that comes with Python.
apiVersion: v1
kind: Pod
metadata: {name: lldap-sqlite, namespace: lldap}
spec:
  automountServiceAccountToken: false
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    # Fill in the user and group that own lldap's files. They are 1000 unless you changed them.
    runAsUser: 1000
    runAsGroup: 1000
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: sqlite
      image: python:3.13-slim
      command: [sleep, "3600"]
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /data}
  volumes:
    - name: data
      # Fill in the name of lldap's PersistentVolumeClaim.
      persistentVolumeClaim: {claimName: lldap-data}
