apiVersion: apps/v1
kind: Deployment
metadata:
  name: lldap-operator
  namespace: lldap-operator
  labels:
    app.kubernetes.io/name: lldap-operator
spec:
  # Only the leader works. The other replica stands by to take over the Lease.
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: lldap-operator
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lldap-operator
      annotations:
        kubectl.kubernetes.io/default-container: operator
    spec:
      serviceAccountName: lldap-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      # The operator releases the Lease and exits within 5 seconds of SIGTERM.
      terminationGracePeriodSeconds: 15
      securityContext:
        # runAsUser is unset, because the image sets the user id, and OpenShift assigns its own.
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: lldap-operator
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: lldap-operator
      containers:
        - name: operator
          image: lldap-operator:0.17.0
          imagePullPolicy: IfNotPresent
          args: [run]
          envFrom:
            - configMapRef:
                name: lldap-operator-config
            # The user creates this ConfigMap, and its values win. No shipped manifest contains it,
            # so an upgrade can neither reset nor prune it.
            - configMapRef:
                name: lldap-operator-settings
                optional: true
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: LLDAP_ADMIN_PASSWORD_FILE
              value: /etc/lldap-operator/password
            - name: LLDAP_PASSWORD_HASH_KEY_FILE
              value: /etc/lldap-operator/hash-key
          ports:
            - name: metrics
              containerPort: 8080
            - name: health
              containerPort: 8081
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 50m
              memory: 192Mi
            limits:
              # docs/performance.md says how much memory a directory of a given size needs.
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: credentials
              mountPath: /etc/lldap-operator
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: credentials
          secret:
            secretName: lldap-operator
            items:
              - key: password
                path: password
              - key: hash-key
                path: hash-key
        # Do not mount this volume noexec. A library for lldap's password protocol unpacks a shared
        # object here and loads it.
        - name: tmp
          emptyDir:
            sizeLimit: 32Mi
