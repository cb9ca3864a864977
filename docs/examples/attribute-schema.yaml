# A custom attribute for users. This file needs no other. Run this in the checkout:
#
#   kubectl apply --server-side -f docs/examples/attribute-schema.yaml
#   kubectl -n default wait --for=condition=Ready lldapattributeschema/user-cost-center
#
# lldap cannot change an existing attribute, so only deletionPolicy can be changed later.
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-cost-center
  namespace: default
spec:
  attributeName: cost-center
  attributeType: Integer # String, Integer, JpegPhoto or DateTime
  target: User # or Group
  isList: false # one value, not several
  isVisible: true # people see it on their own page in lldap's web UI
  isEditable: false # and cannot change it there
  # Delete also deletes the attribute in lldap, once nobody has a value and no object names it.
  # Without this line it stays (Retain).
  deletionPolicy: Delete
