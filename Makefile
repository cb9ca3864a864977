# Two commands need nothing but Python 3.11+, make and a package registry: make demo, make test.
PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
STAMP := $(VENV)/.set-up
READY_TO_RUN := $(VENV)/.ready-to-run
BENCH := build/bench-venv
UV := build/uv/bin/uv
LOCKS := requirements/run.lock requirements/sandbox.lock
# The locks are complete: pip resolves nothing, whichever pip it is and whatever came out since.
INSTALL := -m pip install --quiet --disable-pip-version-check --no-compile --no-deps

# The tests start hundreds of Python processes, and each would compile all that it imports.
unexport PYTHONDONTWRITEBYTECODE

# No target of a plain name makes a file of it.
.PHONY: $(shell sed -n 's/^\([a-z-]*\):.*/\1/p' $(MAKEFILE_LIST))

##@ Every day

help: ## what can be made here
	@awk -F ':.*## ' 'sub(/^##@ /, "") {print gap $$0; gap = "\n"} /^[a-z-]+:.*## / {printf "  %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

$(READY_TO_RUN): $(LOCKS)
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11) and "Python 3.11 or later is needed: make PYTHON=python3.13")'
	@echo "Installing the operator's packages into $(VENV), once"
	@$(PYTHON) -m venv --clear $(VENV)
	@$(BIN)/python $(INSTALL) --require-hashes $(LOCKS:%=-r %)
	@touch $@

$(STAMP): $(READY_TO_RUN) requirements/dev.lock setup.cfg pyproject.toml
	@echo "Installing the tools for tests into $(VENV), once"
	@$(BIN)/python $(INSTALL) --require-hashes -r requirements/dev.lock
	@$(BIN)/python $(INSTALL) --no-build-isolation --editable .
	@touch $@

demo: $(READY_TO_RUN) ## an API server, an lldap and the operator: a manifest becomes a person who can log in
	@$(BIN)/python -m sandbox.cli demo

# The slow tests mostly wait for servers and commands, so two cores have room for four of them.
JOBS = 4
PYTEST = $(BIN)/python -m pytest -n $(JOBS) --dist loadfile --no-loadscope-reorder

test: check ## everything: lint, types, import rules, all tests; ALL_CASES=1 (with KUBEBUILDER_ASSETS also on a real API server)
	$(PYTEST)

quick: JOBS = 2
quick: $(STAMP) ## the tests without the slow ones
	$(PYTEST) --stage quick

stage: $(STAMP) ## the tests of one stage of CI; STAGE=servers, manual or random
	$(PYTEST) --stage=$(STAGE)

check: lint types imports ## lint, types, import rules

lint: $(STAMP)
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .

types: $(STAMP)
	$(BIN)/mypy

imports: $(STAMP)
	$(BIN)/lint-imports setup.cfg

clean: ## remove what was built here
	rm -rf $(VENV) build dist *.egg-info .pytest_cache .mypy_cache .ruff_cache .hypothesis .demo

##@ Programs that some tests need

envtest: ## etcd, kube-apiserver and kube-controller-manager, into the user's cache (needs Go; minutes); ONLY=
	@$(PYTHON) -m hack.tools envtest $(ONLY:%=--only %)

tools: ## helm (by micromamba, conda or Go), promtool and libfaketime (by apt), into the user's cache
	@$(PYTHON) -m hack.tools.helm; helm=$$?; $(PYTHON) -m hack.tools debian && exit $$helm

lldap-server: ## the pinned release of lldap for Linux on amd64, from its makers, into LLDAP_SERVERS
	@$(PYTHON) -m hack.tools.lldapserver

databases: ## Debian's PostgreSQL and MariaDB, for tests/e2e/reallldap with LLDAP_DATABASES (needs root)
	@test -x /usr/sbin/mariadbd && ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends postgresql mariadb-server-core; }

##@ Tests with other software

real-lldap: $(STAMP) ## the main cases on a real lldap, beside the embedded one; URL= (one to play with)
	$(BIN)/python -m tests.e2e.reallldap $(URL)

linux-test: $(STAMP) ## the Linux guide with Debian's SSSD, nslcd and sshd, in namespaces (needs root, debootstrap, kubectl, LLDAP_SERVERS)
	$(BIN)/python -m tests.e2e.linux logins

applications-test: $(STAMP) ## the recipes with Gitea, Postfix and Dovecot (needs what linux-test needs, and micromamba)
	$(BIN)/python -m tests.e2e.linux applications

cluster-test: $(STAMP) ## the operator as Pods, from install to uninstall; CLUSTER= or KUBECONFIG=, USERS=, ONLY=readme (needs pipx)
	$(BIN)/python -m tests.e2e.cluster

gitops-test: $(STAMP) ## the GitOps guide with a real Argo CD, and Flux if KUSTOMIZE_CONTROLLER= is its path, in a network namespace (needs Linux, micromamba, KUBEBUILDER_ASSETS, LLDAP_SERVERS); ONLY=
	$(BIN)/python -m hack.tools.argocd
	unshare --net --map-root-user $(BIN)/python -m tests.e2e.gitops $(ONLY)

machines: ## the demo on each Python that is promised, installed in each way, and the tests without root or .git; PYTHONS=, ONLY=3.14
	@$(PYTHON) -m hack.machines $(ONLY)

##@ Long runs

failover: $(STAMP) ## 200 forced failovers of two replicas, half an hour; COUNT=, SEED=
	FAILOVERS=$(or $(COUNT),200) SEED=$(or $(SEED),7) $(BIN)/python -m pytest -s tests/fuzz/failover

faults: $(STAMP) ## every fault at every outward call, hours; EVERY=9 OFFSET=4 takes every ninth plan, PLAN=file replays one
	$(BIN)/python -m tests.fuzz.faults $(if $(PLAN),--plan $(PLAN),--save build/faults $(if $(EVERY),--every $(EVERY) --offset $(or $(OFFSET),0),--objects 10000))

sequences: $(STAMP) ## random edits and histories of access, 1,000 of each; COUNT= (or STEPS=, 25 a sequence), SEED=, ONLY=access
	PYTHONHASHSEED=0 SEQUENCES=$(or $(COUNT),$(if $(STEPS),$$((($(STEPS) + 24) / 25))),1000) $(BIN)/python -m pytest -n 2 --maxschedchunk 1 tests/fuzz/sequences$(ONLY:%=/test_%.py) $(if $(SEED),--hypothesis-seed=$(SEED))

histories: $(STAMP) ## COUNT= histories of access from SEED=, listing all that fail; SHRINK=1 shortens those
	$(BIN)/python -m tests.fuzz.sequences.access --first $(or $(SEED),0) --count $(or $(COUNT),1000) $(if $(SHRINK),--shrink) --without $(WITHOUT)

mutants: $(STAMP) ## small errors put into the product, an hour and more; PATHS=, MINUTES=, COUNT=, SEED=
	$(BIN)/python -m hack.mutants --count $(or $(COUNT),300) $(if $(SEED),--seed $(SEED)) $(if $(MINUTES),--minutes $(MINUTES)) $(PATHS)

##@ Generated files

docs: $(STAMP) ## the site of docs/, strictly, into build/site
	$(BIN)/mkdocs build --strict

picture: $(STAMP) ## the README's terminal, from a run of its example (needs kubectl)
	$(BIN)/python -m hack.picture

generate: $(STAMP) ## write again what the code can generate: CRDs, reference pages
	$(BIN)/python -m controller.commands.generate

# Each lock has what those before it lack; what is locked for some machines only may come again.
COMPILE = $(UV) pip compile --quiet --upgrade --universal --python-version 3.11 --generate-hashes --no-header --no-annotate
LACKING = $$(sed -nE 's/^([^ =]+)==[^ ;]+ .$$/--no-emit-package \1/p' $(1)) $(1:%=-c %)

$(UV):
	@$(PYTHON) -m venv build/uv
	@build/uv/bin/python -m pip install --quiet --disable-pip-version-check uv

lock: $(UV) ## new versions of all dependencies
	$(COMPILE) setup.cfg -o requirements/run.lock
	$(COMPILE) setup.cfg --extra sandbox $(call LACKING,requirements/run.lock) -o requirements/sandbox.lock
	$(COMPILE) requirements/dev.in $(call LACKING,$(LOCKS)) -o requirements/dev.lock
	$(COMPILE) requirements/bench.in $(call LACKING,$(LOCKS)) -o requirements/bench.lock

##@ Releases

VERSION = $(shell sed -n 's/^VERSION = "\(.*\)"/\1/p' controller/version.py)
IMAGE = dist/lldap-operator-$(VERSION).tar
BUILD_IMAGE = docker buildx build --platform linux/amd64,linux/arm64 --tag lldap-operator:$(VERSION) --output type=oci,dest=$(IMAGE) .
HELM = helm=$$($(PYTHON) -m hack.tools.helm) && "$$helm"
CHECKSUMS = cd dist && sha256sum *.* > SHA256SUMS

release: $(STAMP) ## what a release consists of, into dist/: wheel, image, raw manifests, chart, schemas, notes, checksums
	rm -rf dist && mkdir dist
	$(BIN)/python -m pip wheel --quiet --disable-pip-version-check --no-deps --no-build-isolation --wheel-dir dist .
	cp deploy/install*.yaml dist
	$(HELM) package deploy/chart --destination dist
	$(BIN)/python -m controller.commands.generate --schemas dist
	awk '/^## / && ++sections > 1 {exit} sections' CHANGELOG.md > dist/notes.md
	$(BUILD_IMAGE)
	$(CHECKSUMS)

# A registry takes only lower case, and the name of an account on GitHub may have capitals.
TARGET = $(shell printf %s '$(REGISTRY)' | tr A-Z a-z | sed 's|/*$$||')
DIGEST = $$(cat build/publish/digest)
# Where the notes tell users to get the files of dist/.
DOWNLOADS = $(if $(GITHUB_REPOSITORY),$(GITHUB_SERVER_URL)/$(GITHUB_REPOSITORY)/releases/download/v$(VERSION),file://$(CURDIR)/dist)

check-publish: check-target check-released ## whether REGISTRY= and TAG= fit and all new names are recorded, before anything is built

check-released: $(STAMP)
	@$(BIN)/python -m tests.compat.released --check

check-target:
	@printf %s "$$REGISTRY" | grep -Eqx '([A-Za-z0-9-]+([.][A-Za-z0-9-]+)+|localhost|[A-Za-z0-9-]+:[0-9]+)(:[0-9]+)?(/[A-Za-z0-9][A-Za-z0-9._-]*)*/?' || { echo "REGISTRY must be HOST/PATH, such as registry.example.org/team, not \"$$REGISTRY\": see docs/releases.md" >&2; exit 2; }
	@test "$${TAG:-v$(VERSION)}" = "v$(VERSION)" || { echo "the tag $$TAG is not v$(VERSION), the version in controller/version.py" >&2; exit 2; }

publish: check-publish ## build a release, and push its image and chart; REGISTRY=HOST/PATH, DOWNLOADS=URL, PLAIN_HTTP=1 (needs skopeo)
	@command -v skopeo >/dev/null || { echo "make publish pushes the image with skopeo: install it" >&2; exit 2; }
	$(MAKE) release
	rm -rf build/publish && mkdir -p build/publish && cp -R deploy/chart build/publish/chart
	skopeo copy --all $(if $(PLAIN_HTTP),--dest-tls-verify=false) --digestfile build/publish/digest oci-archive:$(IMAGE) docker://$(TARGET)/lldap-operator:$(VERSION)
	sed -e 's|^  repository: lldap-operator$$|  repository: $(TARGET)/lldap-operator|' -e "s|^  digest: \"\"$$|  digest: $(DIGEST)|" deploy/chart/values.yaml > build/publish/chart/values.yaml
	for file in install.yaml install-one-admin.yaml; do sed "s|image: lldap-operator:$(VERSION)$$|image: $(TARGET)/lldap-operator:$(VERSION)@$(DIGEST)|" deploy/$$file > dist/$$file; done
	for file in build/publish/chart/values.yaml dist/install*.yaml; do grep -q "$(DIGEST)" $$file || exit; done
	sed -e 's|@REGISTRY@|$(TARGET)|' -e 's|@DOWNLOADS@|$(DOWNLOADS:%/=%)|' -e 's|@VERSION@|$(VERSION)|' -e 's|@HELM_FLAGS@|$(if $(PLAIN_HTTP), --plain-http)|' .github/release-notes.md >> dist/notes.md
	$(HELM) package build/publish/chart --destination dist
	$(CHECKSUMS)
	$(HELM) push $(if $(PLAIN_HTTP),--plain-http) dist/lldap-operator-$(VERSION).tgz oci://$(TARGET)/charts
	@echo "Published. The chart is oci://$(TARGET)/charts/lldap-operator, version $(VERSION)."

check-public: ## warn if the published image or chart needs a login; REGISTRY=HOST/PATH (needs skopeo)
	@for name in lldap-operator charts/lldap-operator; do \
	  skopeo inspect --raw --no-creds $(if $(PLAIN_HTTP),--tls-verify=false) docker://$(TARGET)/$$name:$(VERSION) >/dev/null || \
	  echo "::warning::$(TARGET)/$$name cannot be pulled without a login: see docs/run/image.md"; done

github-release: ## make a release on GitHub of what make publish left in dist/ (needs gh)
	gh release create v$(VERSION) --verify-tag --title $(VERSION) --notes-file dist/notes.md dist/*

workflows: ## check .github/workflows (needs actionlint)
	actionlint

##@ Measurements

$(BENCH)/.set-up: $(LOCKS) requirements/bench.lock
	@$(PYTHON) -m venv --clear $(BENCH)
	@$(BENCH)/bin/python $(INSTALL) --require-hashes $(^:%=-r %)
	@touch $@

bench: $(BENCH)/.set-up ## how fast it is, every scenario; COUNT=, ONLY= (needs KUBEBUILDER_ASSETS; see docs/benchmarks.md)
	$(BENCH)/bin/python -m benchmarks quick $(if $(COUNT),--count $(COUNT)) $(if $(ONLY),--only '$(ONLY)')

bench-targets: $(BENCH)/.set-up ## only the tables of docs/benchmarks.md and docs/performance.md; COUNT=, ONLY=
	$(BENCH)/bin/python -m benchmarks targets $(if $(COUNT),--count $(COUNT)) $(if $(ONLY),--only '$(ONLY)')

bench-polling: $(BENCH)/.set-up ## polling, also in large directories; COUNT=, ONLY=
	$(BENCH)/bin/python -m benchmarks polling $(if $(COUNT),--count $(COUNT)) $(if $(ONLY),--only '$(ONLY)')

bench-costs: $(BENCH)/.set-up ## a user's cost against the last release and kopf; COUNT=, ONLY=
	$(BENCH)/bin/python -m benchmarks costs $(if $(COUNT),--count $(COUNT)) $(if $(ONLY),--only '$(ONLY)')

bench-bootstrap: $(BENCH)/.set-up ## compare with lldap's bootstrap.sh; BOOTSTRAP= and SET_PASSWORD= are paths; COUNT=
	$(BENCH)/bin/python -m benchmarks.bootstrap --script '$(BOOTSTRAP)' --set-password '$(SET_PASSWORD)' $(if $(COUNT),--count $(COUNT))

bench-validate: $(READY_TO_RUN) ## how fast validate is, in a minute
	$(BIN)/python -m benchmarks.validating

bench-plan: $(STAMP) ## CPU time of plan for 1,000 new users; AGAINST= a checkout instead of the last release
	$(BIN)/python -m benchmarks.planning $(if $(AGAINST),--against $(AGAINST))

bench-full: $(BENCH)/.set-up ## every scenario, also with 10,000 and 50,000 objects: hours
	$(BENCH)/bin/python -m benchmarks full

size: $(STAMP) ## lines of code of the sandbox, which is to be smaller than the product
	$(BIN)/python -m hack.sandbox_figures

sandbox: $(STAMP) ## the same, how soon the sandbox is there, and 10,000 users in it
	$(BIN)/python -m hack.sandbox_figures --speed
