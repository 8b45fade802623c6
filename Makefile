# `make` prints the targets. New users need two commands: `make demo` and `make test`.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
.PHONY: help demo test test-all format generate freeze seal pictures deps pages build package repository simulate chaos bench instructions clean
.PHONY: iso demo-xen bench-peers bench-xen commit-header pages-if-possible program release test-program test-tools lint-tools
.PHONY: core-benchmark released-program

# Refuses imports that Package.swift does not list. Do not disable the index, because a build of the tests finds them there.
# Builds are faster without the information for a debugger. DEBUG_INFO=dwarf adds it.
OPTIONS := --explicit-target-dependency-import-check error -debug-info-format $(or $(DEBUG_INFO),none)
# The path of this folder must not reach the release program. Assertions in C have it, and so does the hash that Swift adds to each object.
REPRODUCIBLE := -Xcc "-fmacro-prefix-map=$(CURDIR)=." -Xswiftc -Xfrontend -Xswiftc -disable-incremental-llvm-codegen
# Swift 6.3 unrolls a loop in an order that depends on addresses in the compiler's memory, so two builds can differ. LLVM still unrolls.
REPRODUCIBLE += -Xswiftc -Xllvm -Xswiftc -sil-disable-pass=loop-unroll
OVM := .build/release/ovm
# The release of Debian on this computer. Its programs also run on a later release, but not on an earlier one.
DEBIAN := $(shell . /etc/os-release && echo $$VERSION_ID)
RELEASES ?= $(if $(filter 12,$(DEBIAN)),13 12,$(DEBIAN))
DEMO_DIR ?= $(HOME)/.cache/ovm-demo

help:
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | awk -F'\t' '{ printf "  %-12s %s\n", $$1, $$2 }'

demo: ## Run a pool of real agents on this computer, until Ctrl-C (ONCE=1: end after its steps)
	@if [ -x .build/debug/ovm ]; then echo "ovm is built already. The demo takes a minute, or some minutes if the sources changed."; \
	  else echo "The first build takes about 5 minutes on two cores, or 15 on slow ones. The demo then takes a minute."; fi
	@Deploy/install-packages.sh demo
	@$(MAKE) --no-print-directory pages-if-possible program
	.build/debug/ovm pool demo --dir "$(DEMO_DIR)" --power-cut $(if $(ONCE),--once)

# With a slower clock, the web UI would miss the pulse of the server, and report a lost connection.
demo-xen: iso ## Install an emulated server from the ISO file, and run real Xen with a guest there, until Ctrl-C (as root)
	@Deploy/install-packages.sh laboratory
	@Deploy/install-packages.sh computers
	guest=$$(Tests/System/Server/images.sh small); SLOWDOWN=$(or $(SLOWDOWN),3) Tests/System/Server/demo-xen.py .build/ovm.iso $(OVM) "$$guest"

test: ## Run the lint, the Swift tests and the browser tests (SUITES='lint RaftCoreTests': only some)
	@Deploy/install-packages.sh python
	@Tests/System/run.py $(SUITES)

test-all: ## Test the release build for 90 minutes, also on Xen (as root; SUITES='fencing moves': these in full; SUITES=release: all)
	@Deploy/install-packages.sh python
	@Tests/System/run_all.py $(SUITES)

format: ## Format the sources
	swift format -i --parallel -r Sources Tests Package.swift

generate: ## Write the generated pages of docs/reference again (PROTO=1: first the code for pool.proto, with protoc and protoc-gen-swift)
	$(if $(PROTO),protoc --swift_out=Sources/Adapters/WireFormat/Generated --swift_opt=Visibility=Internal \
	  --swift_opt=UseAccessLevelOnImports=true -I Sources/Adapters/WireFormat/Schema Sources/Adapters/WireFormat/Schema/pool.proto)
	@$(MAKE) --no-print-directory program
	@OVM_TESTS=APIServerTests $(MAKE) --no-print-directory test-program
	OVM_WRITE_OPENAPI=1 .build/debug/ovmPackageTests.xctest --testing-library swift-testing --filter OpenAPIFileTests
	Deploy/reference/generate.py .build/debug/ovm

freeze: build test-program ## Keep the formats and the API of this version in Tests/Releases, until it is sealed
	Tests/System/Releases/freeze.py .build/debug

seal: ## Name this commit as the release in Tests/Releases, and store the results of `make test-all SUITES=release` there
	@Tests/System/Releases/seal.py

pictures: test-tools program ## Take the pictures of the README again, and those of all screens into .build/contact-sheets
	OVM=$(CURDIR)/.build/debug/ovm .build/web/bin/python Tests/System/Web/screenshots.py
	OVM=$(CURDIR)/.build/debug/ovm .build/web/bin/python Tests/System/Web/every_screen.py .build/contact-sheets

deps: ## Install missing Debian packages (as root), or print their names
	@Deploy/install-packages.sh

pages: ## Fetch the libraries of the web UI (from PyPI and Debian), and pack it with the manual for the next build
	@Deploy/install-packages.sh pages
	@Sources/WebUI/fetch-parts.sh
	@Sources/WebUI/make-manual.py
	@Sources/WebUI/pack.py

build: deps pages-if-possible program ## Build .build/debug/ovm (DEBUG_INFO=dwarf: for a debugger)

# The release of this computer comes last, so that $(OVM) fits this computer afterwards.
package: deps pages ## Build ovm, ovm-witness and ovm-client for Debian 12 and 13, in .build/packages (RELEASES=12: for one release)
	@Deploy/install-packages.sh package
	for release in $(RELEASES); do \
	  headers=; [ $$release = $(DEBIAN) ] || headers=$(CURDIR)/.build/xen-headers-$$release; \
	  [ -z "$$headers" ] || [ -d "$$headers" ] || \
	    Deploy/make-debian.sh $$release "$$headers" --mode=chrootless --variant=extract --include=libxen-dev; \
	  OVM_XEN_HEADERS=$$headers $(MAKE) --no-print-directory release; \
	  Deploy/make-packages.sh $(OVM) $$release .build/packages/debian$$release; \
	  lintian --fail-on error .build/packages/debian$$release/*.deb; \
	done

repository: ## Sign the result of `make package` as an apt repository, in .build/repository (KEY=fingerprint of a key in GnuPG)
	@Deploy/install-packages.sh repository
	@Deploy/make-repository.sh "$(KEY)" .build/packages .build/repository $(RELEASES)

iso: ## Build the installer .build/ovm.iso (as root; REPOSITORY=URL KEYRING=FILE: the source of updates of ovm)
	@Deploy/install-packages.sh iso
	@$(MAKE) --no-print-directory package
	Deploy/make-iso.sh .build/packages/debian13/ovm_*.deb .build/ovm.iso

simulate: release ## Simulate pools: SEED=7, or SEEDS=1..1000 (SERVERS=3 SECONDS=30)
	$(OVM) simulate $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),1..200)) --servers $(or $(SERVERS),3) --seconds $(or $(SECONDS),30)

chaos: ## Kill, stop and cut off real agents and holders, then judge the history (DURATION=1800 SEED=7 SERVERS=3 PROFILE=fast)
chaos bench-peers bench-xen:
	@Tests/System/run_all.py --show $@

bench: ## Run all benchmarks, and print the ten worst ratios (BEFORE=FOLDER: beside former results). `bench-peers` and `bench-xen` are parts
	@rm -rf .build/bench
	@status=0; \
	  Tests/System/run_all.py --show instructions bench-features bench-pool bench-api bench-data bench-peers bench-xen bench-shared \
	    bench-changes || status=$$?; \
	  Tests/System/Benchmarks/ratios.py .build/bench $(if $(BEFORE),--before "$(BEFORE)"); \
	  exit $$status

instructions: release ## Count the instructions of typical operations, and fail for a rise of over 10 % (WRITE=1: store the counts)
	@Deploy/install-packages.sh instructions
	Tests/System/Benchmarks/instructions.py $(OVM) --profiles .build/instructions $(if $(WRITE),--write)

clean: ## Delete everything that was built
	rm -rf --one-file-system .build .build-thread .build-address .build-fuzz

# The targets below are parts of the others.

# Fetching the libraries of the web UI needs the internet. Everything else also works without them.
pages-if-possible:
	@$(MAKE) --no-print-directory pages || echo "The libraries of the web UI cannot be fetched, so the program has none. Try again later: make pages"

# The commit for `ovm --version`. The header changes only with the commit, because each change links the program again.
commit-header:
	@line="#define OVM_COMMIT \"$$(git describe --always --dirty --abbrev=12 --exclude='*' 2>/dev/null || echo unknown)\""; \
	  cd Sources/C/CCommitText; grep -qsxF "$$line" commit.h || { echo "$$line" >commit.h; touch commit.c; }

program: commit-header
	@Deploy/swift-build.sh --product ovm $(OPTIONS)

# The program contains Swift's libraries, so it runs without Swift.
release: deps pages-if-possible commit-header
	@OVM_STATIC=1 Deploy/swift-build.sh -c release --product ovm $(OPTIONS) $(REPRODUCIBLE)

# `--build-tests` would also compile the C++ sources of protoc, which nothing here uses.
test-program: deps commit-header
	@Deploy/swift-build.sh --product ovmPackageTests $(OPTIONS)

core-benchmark: deps
	@OVM_STATIC=1 Deploy/swift-build.sh -c release --product CoreBenchmark $(OPTIONS) $(REPRODUCIBLE)

released-program:
	@Tests/System/Releases/build-released.sh debug

# $(call venv,FOLDER,REQUIREMENTS)
venv = cmp -s $(2) $(1)/requirements.txt || { python3 -m venv $(1) && $(1)/bin/pip install --quiet -r $(2) && cp $(2) $(1); }

lint-tools:
	@Deploy/install-packages.sh lint
	@$(call venv,.build/lint,Tests/System/Lint/requirements.txt)

test-tools: deps pages
	@Deploy/install-packages.sh shells
	@Deploy/install-packages.sh browser
	@$(call venv,.build/web,Tests/System/Web/requirements.txt)
