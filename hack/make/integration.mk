##@ Tests with other software

real-lldap: $(STAMP) ## run the main test cases on both a real and the simulated lldap; URL= is an lldap that the tests may change; OLDER=1 if it is before 0.6.4
	$(BIN)/python -m tests.e2e.reallldap $(URL)$(if $(OLDER), --before-0-6-4)

linux-test: $(STAMP) ## test the Linux guide with Debian's SSSD, nslcd and sshd, in Linux namespaces (needs root, debootstrap, kubectl, LLDAP_SERVERS)
	$(BIN)/python -m tests.e2e.linux logins

applications-test: $(STAMP) ## test the recipes for Gitea, Postfix and Dovecot (needs the same as linux-test, and micromamba)
	$(BIN)/python -m tests.e2e.linux applications

cluster-test: $(STAMP) ## test the operator as Pods, from install to uninstall; CLUSTER= or KUBECONFIG=, USERS=, STEPS=, ONLY=readme, teams, protections, recovery, older, lockouts or small (needs pipx)
	$(BIN)/python -m tests.e2e.cluster

gitops-test: $(STAMP) ## test the GitOps guide with a real Argo CD in a network namespace; KUSTOMIZE_CONTROLLER=PATH adds Flux, ONLY= (needs Linux, micromamba, KUBEBUILDER_ASSETS, LLDAP_SERVERS)
	$(BIN)/python -m hack.tools.argocd
	unshare --net --map-root-user $(BIN)/python -m tests.e2e.gitops $(ONLY)

machines: ## test the demo and each way to install on the supported Python versions, and run the tests without root or .git; PYTHONS=, ONLY=3.14
	@$(PYTHON) -m hack.machines $(ONLY)
