##@ Long runs

failover: $(STAMP) ## force 200 failovers between two replicas; COUNT=, SEED= (takes half an hour)
	FAILOVERS=$(or $(COUNT),200) SEED=$(or $(SEED),7) $(BIN)/python -m pytest -s tests/fuzz/failover

corrections: $(STAMP) ## correct a username 50 times on real servers, and expect a login within 30 seconds each time; COUNT= (needs KUBEBUILDER_ASSETS, LLDAP_SERVERS)
	@ls "$$KUBEBUILDER_ASSETS"/kube-apiserver "$$LLDAP_SERVERS"/lldap-* >/dev/null 2>&1 || { echo "set KUBEBUILDER_ASSETS and LLDAP_SERVERS: see tests/README.md" >&2; exit 2; }
	CORRECTIONS=$(or $(COUNT),50) $(BIN)/python -m pytest -q -s --timeout 0 tests/e2e/reallldap/test_corrected_username.py

faults: $(STAMP) ## inject every fault into every call to a server; EVERY=9 OFFSET=4 runs every ninth fault plan, PLAN=file repeats one (takes hours)
	$(BIN)/python -m tests.fuzz.faults $(if $(PLAN),--plan $(PLAN),--save build/faults $(if $(EVERY),--every $(EVERY) --offset $(or $(OFFSET),0),--objects 10000))

sequences: $(STAMP) ## run each test of random operations with 1,000 sequences; COUNT= (or STEPS=, at 25 per sequence), SEED=, ONLY=access
	PYTHONHASHSEED=0 SEQUENCES=$(or $(COUNT),$(if $(STEPS),$$((($(STEPS) + 24) / 25))),1000) $(BIN)/python -m pytest -n 2 --maxschedchunk 1 tests/fuzz/sequences$(ONLY:%=/test_%.py)

histories: $(STAMP) ## run COUNT= random histories of access changes, starting at SEED=, and list all that fail; SHRINK=1 minimises the failures
	$(BIN)/python -m tests.fuzz.sequences.access --first $(or $(SEED),0) --count $(or $(COUNT),1000) $(if $(SHRINK),--shrink) --without $(WITHOUT)

mutants: MIN_JOBS = 1
mutants: $(STAMP) ## put small bugs into the code to see whether the tests notice; SINCE=COMMIT, PATHS=, COUNT=, SEED=, ONLY=, BUDGET=, MINUTES= (takes an hour or more)
	PYTHONHASHSEED=0 $(BIN)/python -m hack.mutants $(PATHS) $(SINCE:%=--since %) $(COUNT:%=--count %) $(SEED:%=--seed %) $(BUDGET:%=--budget %) $(MINUTES:%=--minutes %) $(if $(ONLY),--only $(ONLY)) --jobs $(JOBS)
