##@ Programs that some tests need

envtest: ## build etcd, kube-apiserver and kube-controller-manager into the user's cache; ONLY=PROGRAM (needs Go, takes minutes)
	@$(PYTHON) -m hack.tools envtest $(ONLY:%=--only %)

tools: ## install helm (with micromamba, conda or Go), promtool and libfaketime (with apt) into the user's cache
	@$(PYTHON) -m hack.tools.helm; helm=$$?; $(PYTHON) -m hack.tools debian && exit $$helm

lldap-server: ## download the pinned lldap releases for Linux on amd64 into LLDAP_SERVERS; NEWEST=1 takes the newest release instead (needs gh)
	@$(PYTHON) -m hack.tools.lldapserver$(if $(NEWEST), --newest)

databases: ## install Debian's PostgreSQL and MariaDB, which tests/e2e/reallldap uses if LLDAP_DATABASES names them (needs root)
	@test -x /usr/sbin/mariadbd && ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends postgresql mariadb-server-core; }
