apiVersion: v2
name: lldap-operator
description: Runs the users, groups, memberships and attributes of lldap from Kubernetes objects
type: application
version: 0.17.0
appVersion: 0.17.0
kubeVersion: ">=1.30.0-0"
keywords: [lldap, ldap, operator]
