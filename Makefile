# Run `make` without a target to list the targets.
SHELL := /bin/bash
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

# For `run` and `demo`: make run DATA=/tmp/keyhold NODES=5 BASE_PORT=8000 TLS=1 AUTH=1
DATA ?= .keyhold
NODES ?= 3
BASE_PORT ?= 7000
TLS ?=
AUTH ?=
# make simulate SEED=7; make soak MINUTES=60. `soak` and `test-shuffled` use new seeds, from FROM.
SEED ?= 1
VIRTUAL_SECONDS ?= 60
# --sdk or --service-only; by default the seed decides how clients reach the nodes.
MODE ?=
MINUTES ?= 10
FROM ?= $(shell date +%s)
# For `fuzz`: make fuzz FRAMES=100000 SEED=7
FRAMES ?= 1000000
# For `access`: make access PAIRS=100000 SEED=7
PAIRS ?= 10000000
# For `bench`: make bench BENCH="load --clients 128"
BENCH ?= load
# For `test-power`: power cuts on each file system.
CUTS ?= 20
# For `release`: a Git tag that the version must match.
TAG :=

bin := node_modules/.bin
# The native compiler is ten times faster. CONTRIBUTING.md says why `typescript` stays too.
tsc := node node_modules/typescript-native/bin/tsc
# The many processes that tests start share compiled code.
vitest := NODE_COMPILE_CACHE="$(CURDIR)/node_modules/.cache/compiled" $(bin)/vitest run --config test/vitest.config.ts
# npm writes this file last, so it serves as the installation's stamp.
installed := node_modules/.package-lock.json
# Stryker and the coverage provider, which no other target needs.
tools := test/tools/node_modules/.package-lock.json
quick := --project unit --project isolated

.PHONY: test-full test-shuffled coverage mutate document test-integration test-deploy test-long test-load test-power test-mutants test-soak build-programs build-tools chaos audit release
.PHONY: help run demo test check types contract lint unused sbom signatures fix generate build bench simulate soak access fuzz clean packages packages-long node

help:
	@awk -F ':.*## ' '/^## / { print gap substr($$0, 4); gap = "\n" } \
	  /^[a-z-]+:.*## / { printf "  %-17s %s\n", $$1, $$2 }' $(firstword $(MAKEFILE_LIST))

## Run `make TARGET`. Start with these:

run: build ## Install, build and start a local three-node cluster
	@exec node dist/bin/keyhold.js dev --nodes $(NODES) --data-dir "$(DATA)" --base-port $(BASE_PORT) $(if $(TLS),--tls) $(if $(AUTH),--auth)

test: document ## Run the checks and the quick tests (needs only Node.js)
	@$(MAKE) -j2 lint contract build-programs types
	@$(vitest) $(quick)

demo: build ## Start a temporary cluster with sample data for the console
	@exec node test/demo/main.ts --nodes $(NODES) --base-port $(BASE_PORT)

# The script skips whatever is up to date.
build: document ## Compile the server, the console and the SDK
	@node deploy/build.mjs

fix: $(installed) ## Format the code and apply automatic lint fixes
	@$(bin)/biome check --write .

## More tests:

# The stored bytes must not depend on whether msgpackr's optional addon is installed.
test-full: build-programs ## Run the quick tests at their full size, and the slow ones
	@SIZE=full $(vitest) $(quick) --project slow
	@SIZE=full MSGPACKR_NATIVE_ACCELERATION_DISABLED=true $(vitest) $(quick) \
	  test/src/core/codec/ test/src/node/storage/{message-pack,records,rows,snapshot,lmdb-storage}.

test-integration: build ## Test real processes and other programs (make packages)
	@$(vitest) --project integration

test-deploy: build ## Test installs, the chart and upgrades (SIZE=full)
	@node test/upgrade/build-release.ts
	@$(vitest) --project deploy

# One part at a time, because several measure time or use every core. A failed part does not stop the others.
test-long: ## Run the five parts below, for about an hour
	@$(MAKE) -j1 --keep-going test-shuffled test-load test-power test-mutants test-soak

# Tests multiply the seed, and the product must fit in 32 bits.
test-shuffled: build-programs ## Run the quick tests in a random order, with a new seed
	@SHUFFLE=1 SEED=$$(($(FROM) % 100000)) $(vitest) $(quick)

test-load: build ## Run *.long.test.ts, and test-deploy at its full size
	@node test/upgrade/build-release.ts
	@SIZE=full $(vitest) --project deploy --project long

test-power: build-tools ## Cut the power of ext4 and xfs (Linux, as root; CUTS=)
	@.ci/power-cuts $(CUTS)

test-mutants: document ## Check that the simulator catches each mutant (MUTANTS=)
	@node test/simulation/mutants/main.ts $(if $(MUTANTS),--only $(MUTANTS))

test-soak: ## Simulate fresh seeds for two minutes
	@$(MAKE) soak MINUTES=2

# The fences run on real servers, but in the tests' own process.
covered = $$(git ls-files 'test/*.test.ts' | grep -vE '\.(integration|deploy|long)\.') \
  test/openapi/{postgres,redis}/*.integration.test.ts
coverage: build $(tools) ## Show the code that no test runs, in dist/coverage (TESTS=)
	@$(vitest) --coverage $(or $(TESTS),$(covered))
	@node test/tools/untaken.ts

mutate: build $(tools) ## List the mutants that tests miss (FILES=, SINCE=, SAMPLE=)
	@NODE_COMPILE_CACHE="$(CURDIR)/node_modules/.cache/compiled" node test/tools/mutate.ts $(FILES) \
	  --since="$(SINCE)" --sample="$(SAMPLE)" --seed="$(SEED)" --only="$(MUTANTS)" --tests="$(TESTS)" --workers="$(WORKERS)" \
	  --budget="$(BUDGET)"

## Checks, tools and releases:

check: $(installed) ## Check the OpenAPI spec, types, lint and unused code
	@$(MAKE) -j2 types contract lint unused

# The spec as a module, which Git does not track.
document: $(installed)
	@node deploy/build.mjs document

types: document
	@$(tsc) --noEmit --incremental false -p .
	@$(tsc) -p src/tools/console

contract: document
	@node openapi/generate.ts --check
	@node docs/generator/generate.ts --check
	@diff -rq deploy/monitoring deploy/helm/keyhold/files
	@$(bin)/redocly lint --config openapi/redocly.yaml openapi/keyhold.yaml

lint: document
	@$(bin)/biome ci --colors=off .
	@node test/lint/imports.ts

unused: document
	@$(bin)/knip --treat-config-hints-as-errors
	@$(bin)/knip --production

sbom: $(installed) ## Write a CycloneDX SBOM to dist/sbom.cdx.json
	@mkdir -p dist && node deploy/sbom.ts > dist/sbom.cdx.json

signatures: $(installed) ## Verify the registry signatures of the installed packages
	@.ci/signatures

audit: | node ## Fail on known vulnerabilities (in tools, only severe ones)
	@npm audit --package-lock-only --omit dev
	@npm audit --package-lock-only --include dev --audit-level high

release: | node ## Build and test dist/artifacts (publishes nothing)
	@.ci/release "$(TAG)"

generate: $(installed) ## Update openapi/generated, docs/reference and chart files
	@node deploy/build.mjs document
	@node openapi/generate.ts
	@node docs/generator/generate.ts
	@cp deploy/monitoring/* deploy/helm/keyhold/files/

# What `make test` builds. The references would take two thirds of the time.
build-programs: document
	@node deploy/build.mjs server sdk ui

build-tools: build
	@$(tsc) -p test --noCheck

bench: build-tools ## Benchmark a local cluster (BENCH="load --help")
	@node dist/test/bench/main.js $(BENCH)

simulate: document ## Replay one simulator seed (SEED=, VIRTUAL_SECONDS=)
	@node test/simulation/main.ts --seed $(SEED) --virtual-seconds $(VIRTUAL_SECONDS) $(MODE) --shrink

soak: document ## Simulate fresh seeds, and save failures (MINUTES=, FROM=)
	@node test/simulation/main.ts --minutes $(MINUTES) --from $(FROM) --workers $$(nproc) \
	  --virtual-seconds $(VIRTUAL_SECONDS) $(MODE) --twice-every 20 --shrink

chaos: build-tools ## Inject faults into real nodes (as root; MINUTES=, SEED=)
	@exec node dist/test/chaos/main.js --minutes $(MINUTES) $(if $(filter file,$(origin SEED)),,--seed $(SEED))

access: $(installed) ## Check authorization with random roles (PAIRS=, SEED=)
	@node test/src/core/machine/access/main.ts $(PAIRS) $(SEED)

fuzz: document ## Fuzz the peer protocol (FRAMES=, MINUTES=, SEED=)
	@node test/chaos/fuzz/main.ts $(FRAMES) $(MINUTES) $(SEED)

clean: ## Remove builds and packages, but keep the data in .keyhold
	rm -rf dist openapi/generated/document.ts node_modules openapi/dist test/tools/node_modules

packages: ## Install the programs for the integration tests (as root)
	@.ci/packages

packages-long: ## Also install the programs for the long tests (as root)
	@.ci/packages long

$(installed): package-lock.json | node
	@echo "Installing dependencies (about 330 MB) ..."
	@KEYHOLD_BUILT_BY_MAKE=1 npm ci --no-audit --no-fund --loglevel=error
	@touch $@

$(tools): test/tools/package-lock.json | node
	@echo "Installing Stryker and the coverage provider ..."
	@npm ci --prefix test/tools --ignore-scripts --no-audit --no-fund --loglevel=error
	@touch $@

node:
	@command -v node npm >/dev/null || { echo "Keyhold needs Node.js >= 26.10 with npm: https://nodejs.org" >&2; exit 1; }
	@found=$$(node -p process.versions.node); IFS=. read -r major minor _ <<< "$$found"; \
	  if [ "$$major" -lt 26 ] || { [ "$$major" -eq 26 ] && [ "$$minor" -lt 10 ]; }; then \
	    echo "Keyhold needs Node.js >= 26.10; $$(command -v node) is $$found." >&2; exit 1; fi
