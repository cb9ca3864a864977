apiVersion: apps/v1
kind: Deployment
metadata:
  name: lldap
  namespace: lldap
  labels:
    app.kubernetes.io/name: lldap
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: lldap
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lldap
    spec:
      automountServiceAccountToken: false
      # lldap would read the Service's LLDAP_* environment variables as its own settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: lldap
          image: lldap/lldap:v0.6.4-alpine-rootless@sha256:98f9d3d5f73e8390fdb4a01bb571e3aa8a0b317724e7641f4bbb5f4219e37e58
          env:
            # By default, lldap listens on "::", and does not start on a kernel without IPv6.
            # If your Pods have only IPv6 addresses, set both hosts to "::".
            - name: LLDAP_HTTP_HOST
              value: 0.0.0.0
            - name: LLDAP_LDAP_HOST
              value: 0.0.0.0
            - name: LLDAP_LDAP_BASE_DN
              value: dc=example,dc=org
            - name: LLDAP_LDAP_USER_PASS_FILE
              value: /etc/lldap/admin-password
            - name: LLDAP_JWT_SECRET_FILE
              value: /etc/lldap/jwt-secret
            - name: LLDAP_KEY_SEED_FILE
              value: /etc/lldap/key-seed
            - name: LLDAP_KEY_FILE
              # No key file is needed, because lldap derives its key from the seed.
              value: ""
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: lldap
                  key: postgres-password
            - name: LLDAP_DATABASE_URL
              value: postgres://lldap:$(POSTGRES_PASSWORD)@lldap-postgres/lldap
          ports:
            - name: http
              containerPort: 17170
            - name: ldap
              containerPort: 3890
          # Give lldap time to start, because PostgreSQL may not be ready yet.
          startupProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /health
              port: http
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /health
              port: http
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
            - name: secrets
              mountPath: /etc/lldap
              readOnly: true
            - name: data
              mountPath: /data
      volumes:
        - name: secrets
          secret:
            secretName: lldap
            defaultMode: 0440
        # This volume holds only lldap's configuration file. The accounts are in PostgreSQL.
        - name: data
          emptyDir:
            sizeLimit: 16Mi
---
apiVersion: v1
kind: Service
metadata:
  name: lldap
  namespace: lldap
spec:
  selector:
    app.kubernetes.io/name: lldap
  ports:
    - name: http
      port: 17170
      targetPort: http
    - name: ldap
      port: 3890
      targetPort: ldap
