# A service account for an application. The operator makes the password, and writes the Secret
# jellyfin-ldap with all that the application needs to log in. In its Deployment:
#
#   env:
#     - name: LDAP_PASSWORD
#       valueFrom:
#         secretKeyRef:
#           name: jellyfin-ldap
#           key: password # or uri, bind-dn, base-dn, username
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: jellyfin
  namespace: default
spec:
  username: jellyfin
  email: jellyfin@example.org
  passwordPolicy: Generate
  passwordSecretRef:
    name: jellyfin-ldap
