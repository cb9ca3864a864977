apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lldap-postgres
  namespace: lldap
  labels:
    app.kubernetes.io/name: lldap-postgres
spec:
  serviceName: lldap-postgres
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: lldap-postgres
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lldap-postgres
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 70
        runAsGroup: 70
        fsGroup: 70
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: postgres
          image: postgres:17-alpine@sha256:742f40ea20b9ff2ff31db5458d127452988a2164df9e17441e191f3b72252193
          # With thousands of accounts, compiling the operator's search for new accounts would take
          # hundreds of MiB in each connection, and would only make the search slower.
          args: [-c, jit=off]
          env:
            - name: POSTGRES_USER
              value: lldap
            - name: POSTGRES_DB
              value: lldap
            - name: POSTGRES_PASSWORD_FILE
              value: /etc/postgres/password
            - name: PGDATA
              value: /var/lib/postgresql/data/pgdata
          ports:
            - name: postgres
              containerPort: 5432
          startupProbe:
            exec:
              command: [pg_isready, --username=lldap, --dbname=lldap]
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            exec:
              command: [pg_isready, --username=lldap, --dbname=lldap]
            timeoutSeconds: 5
          readinessProbe:
            exec:
              command: [pg_isready, --username=lldap, --dbname=lldap]
            timeoutSeconds: 5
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
            - name: data
              mountPath: /var/lib/postgresql/data
            - name: password
              mountPath: /etc/postgres
              readOnly: true
            - name: run
              mountPath: /var/run/postgresql
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: password
          secret:
            secretName: lldap
            defaultMode: 0440
            items:
              - key: postgres-password
                path: password
        - name: run
          emptyDir: {}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
apiVersion: v1
kind: Service
metadata:
  name: lldap-postgres
  namespace: lldap
spec:
  selector:
    app.kubernetes.io/name: lldap-postgres
  ports:
    - name: postgres
      port: 5432
      targetPort: postgres
