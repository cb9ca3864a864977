##@ Generated files

docs: $(STAMP) ## build the manual into build/site, and fail on warnings
	$(BIN)/mkdocs build --strict

picture: $(STAMP) ## run the README's example, and redraw its terminal picture (needs kubectl)
	$(BIN)/python -m hack.picture

generate: $(STAMP) ## regenerate the CRDs, install manifests, chart files and reference pages
	$(BIN)/python -m controller.commands.generate

UV := build/uv/bin/uv

# Each lock file omits the packages that the lock files in LACKING's argument already pin. A package
# that is pinned only for some platforms may be repeated.
COMPILE = $(UV) pip compile --quiet --upgrade --universal --python-version 3.11 --generate-hashes --no-header --no-annotate
LACKING = $$(sed -nE 's/^([^ =]+)==[^ ;]+ .$$/--no-emit-package \1/p' $(1)) $(1:%=-c %)

$(UV):
	@$(PYTHON) -m venv build/uv
	@build/uv/bin/python -m pip install --quiet --disable-pip-version-check uv

lock: $(UV) ## upgrade all dependencies in requirements/*.lock
	$(COMPILE) setup.cfg -o requirements/run.lock
	$(COMPILE) setup.cfg --extra sandbox $(call LACKING,requirements/run.lock) -o requirements/sandbox.lock
	$(COMPILE) requirements/dev.in $(call LACKING,$(LOCKS)) -o requirements/dev.lock
	$(COMPILE) requirements/bench.in $(call LACKING,$(LOCKS)) -o requirements/bench.lock
