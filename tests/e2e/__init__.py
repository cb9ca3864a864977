"""End-to-end tests, which run the operator together with other real software.

`reallldap` uses a real lldap server, `cluster` a Kubernetes cluster that runs Pods, and `gitops`
Argo CD and Flux. `linux` uses programs that authenticate against lldap, such as SSSD and Gitea.
README.md in this folder says how to run each package.
"""
