# `make` prints the targets. New users need two commands: `make demo` and `make test`.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
.PHONY: help deps build release lint format check test test-alerts test-xen test-xen-hvm test-xen-uefi test-storage test-backup-xen test-moves test-xl test-api deps-api pages pages-if-possible deps-web test-web test-web-backups test-web-types contact-sheets screenshots demo demo-once bench bench-peers bench-xen chaos test-halted test-judge soak simulate package test-unit test-server proto openapi test-sanitize fuzz clean

# Refuses imports that Package.swift does not list. Do not disable the index, because a build of the tests finds them there.
OPTIONS := --explicit-target-dependency-import-check error
# Builds are faster without the information for a debugger. DEBUG_INFO=dwarf adds it.
DEBUG_INFO ?= none
OVM := .build/release/ovm
# `--build-tests` would also compile the C++ sources of protoc, which nothing here uses.
BUILD_TESTS = swift build --product ovmPackageTests $(OPTIONS) -debug-info-format $(DEBUG_INFO)
# The release of Debian on this computer. Its programs also run on a later release, but not on an earlier one.
DEBIAN := $(shell . /etc/os-release && echo $$VERSION_ID)
RELEASES ?= $(if $(filter 12,$(DEBIAN)),13 12,$(DEBIAN))
PACKAGES := .build/packages
# Each part of `make test` that cannot run adds a line to this file.
export OVM_NOT_TESTED := $(CURDIR)/.build/not-tested
DEMO_DIR ?= $(HOME)/.cache/ovm-demo

help: ## Print these targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | awk -F'\t' '{ printf "  %-14s %s\n", $$1, $$2 }'

deps: ## Install missing Debian packages (as root), or print their names
	@Deploy/install-packages.sh

# Fetching the libraries of the web UI needs the internet. Everything else also works without them.
pages-if-possible: deps
	@$(MAKE) --no-print-directory pages || echo "The libraries of the web UI cannot be fetched, so the program has none. Try again later: make pages"

build: deps pages-if-possible ## Build for debugging, and check the imports of all modules (DEBUG_INFO=dwarf: for a debugger)
	swift build $(OPTIONS) -debug-info-format $(DEBUG_INFO)

release: deps pages-if-possible ## Build for release. The program contains Swift's libraries, so it runs without Swift
	OVM_STATIC=1 swift build -c release --product ovm $(OPTIONS) -debug-info-format $(DEBUG_INFO)

lint: ## Check the formatting
	swift format lint --strict --parallel -r Sources Tests Package.swift

format: ## Format the sources
	swift format -i --parallel -r Sources Tests Package.swift

# Random and very large inputs: `make test` has them.
SLOW := Random|GrowthTests|HostileTests|PropertyTests|IdempotencyTests|RuleTests.bounds

check: ## After a small change: format of the changed files, and the tests of Core (see `make test` for all)
	files=$$(git diff --name-only --diff-filter=d HEAD -- '*.swift'; git ls-files --others --exclude-standard -- '*.swift'); \
	  [ -z "$$files" ] || swift format lint --strict --parallel $$files
	swift test --package-path Tests/System/Quick --scratch-path .build-check --skip '$(SLOW)'

test: deps pages-if-possible lint ## Everything that a change must pass: lint, all tests, the package under systemd, and real Xen
	@mkdir -p .build && : > $(OVM_NOT_TESTED)
	@$(MAKE) --no-print-directory test-alerts test-web-types test-judge
	@# Downloads use the time in which the compiler needs only one core. Two installations of packages must not run at once.
	@$(MAKE) --no-print-directory test-tools > .build/test-tools.log 2>&1 & \
	  status=0; $(MAKE) --no-print-directory --assume-old=deps --assume-old=pages-if-possible release || status=1; \
	  wait; cat .build/test-tools.log; exit $$status
	@# The emulated server needs only one core, so it runs beside the compiler and the container.
	mkdir -p .build/xen-check && cp $(OVM) .build/xen-check/ovm
	Tests/System/XenLab/check.sh .build/xen-check/ovm > .build/xen-check/log 2>&1 & \
	  status=0; $(BUILD_TESTS) -c release && $(MAKE) --no-print-directory test-unit RELEASES=$(DEBIAN) || status=1; \
	  wait $$! || status=1; cat .build/xen-check/log; exit $$status
	Tests/run.sh $(CURDIR)/.build/release
	@if [ -s $(OVM_NOT_TESTED) ]; then echo "All tests that ran have passed. These parts could not run:"; sed 's/^/- /' $(OVM_NOT_TESTED); \
	  else echo "All tests have passed. No part was left out."; fi

# A part of `make test` whose tools are missing says so itself.
.PHONY: test-tools
test-tools:
	@$(MAKE) --no-print-directory deps-web || echo "No browser can be installed."
	@for purpose in package laboratory servers; do Deploy/install-packages.sh $$purpose || true; done

test-alerts: ## Test the alerts for Prometheus, if promtool is installed (Debian package prometheus)
	@if command -v promtool >/dev/null; then promtool test rules Tests/System/Prometheus/ovm-alerts-test.yml; \
	  else mkdir -p .build; echo "The alerts for Prometheus: promtool is not installed." | tee -a $(OVM_NOT_TESTED); fi

test-unit: package ## Test the package under real systemd, in a container with a simulated Xen (as root; RELEASES=12)
	@if [ "$$(id -u)" != 0 ]; then echo "The package under systemd: its container needs root." | tee -a $(OVM_NOT_TESTED); exit; fi; \
	  Deploy/install-packages.sh servers; \
	  for release in $(RELEASES); do Tests/System/Server/test-unit.py $(PACKAGES)/debian$$release $$release; done

test-server: package ## Install the package on emulated Debian 12 and 13 servers, and follow the documents (as root, 45 minutes)
	Deploy/install-packages.sh laboratory
	Deploy/install-packages.sh servers
	Tests/System/Server/test-server.py $(PACKAGES) $(PARTS)

.PHONY: test-model
test-model: ## Check the rules of leases and fencing with Spin, and that each broken rule is found (2 minutes, 1.1 GiB)
	@Deploy/install-packages.sh model
	Tests/System/FencingModel/check.sh

test-xl: release ## Compare how ovm and xl read disks and vm.cfg files (needs libxen-dev, no Xen)
	OVM_BINARY=$(OVM) Tests/System/XlComparison/compare-readers.py

test-xen: release ## Test the agent on real Xen in emulated servers, 15 to 45 minutes (THOROUGH=1: some more steps)
	Deploy/install-packages.sh laboratory
	Tests/System/XenLab/build-image.sh
	THOROUGH=$(THOROUGH) Tests/System/XenLab/all-hosts.sh $(OVM)

test-xen-hvm: release ## Test an HVM machine on real Xen (RESTRICTED=0 PICTURE=hvm-screen.png: also a picture of its screen)
	Deploy/install-packages.sh laboratory
	Tests/System/XenLab/build-image.sh
	Tests/System/XenLab/hvm.sh $(OVM) $(or $(PICTURE),.build/hvm-screen.png)

test-xen-uefi: release ## Import a UEFI machine from an OVA, and boot it on real Xen
	Deploy/install-packages.sh laboratory
	Deploy/install-packages.sh uefi
	Tests/System/XenLab/build-image.sh
	Tests/System/XenLab/uefi.sh $(OVM)

.PHONY: test-fencing
test-fencing: release ## Test high availability on three emulated Xen servers with systemd and NFS, 45 minutes (PARTS='power both')
	Deploy/install-packages.sh laboratory
	Tests/System/XenLab/build-image.sh
	LEASE=$(LEASE) Tests/System/XenLab/fencing.sh $(OVM) $(PARTS)

test-backup-xen: release ## Test snapshots and backups of a writing guest in an emulated Xen server (PARTS='xfs thin plain freeze')
	Deploy/install-packages.sh laboratory
	Tests/System/XenLab/build-image.sh
	Tests/System/XenLab/backup.sh $(OVM) $(PARTS)

test-moves: release ## Move the disks of a writing guest, and migrate it between local disks, in emulated servers
	Deploy/install-packages.sh laboratory
	Tests/System/XenLab/build-image.sh
	Tests/System/XenLab/moves.sh $(OVM)

.PHONY: test-networks
test-networks: release ## Test networks, filters and cloud-init in emulated Xen servers (as root; PARTS='filter cloud hvm')
	Deploy/install-packages.sh laboratory
	Deploy/install-packages.sh cloud-init
	Tests/System/XenLab/build-image.sh
	Tests/System/XenLab/networks.sh $(OVM) $(PARTS)

test-storage: release ## Test the storage on a real LVM thin pool, on NFS 4.2 and on a SAN, in emulated servers
	Deploy/install-packages.sh laboratory
	Tests/System/XenLab/build-image.sh
	Tests/System/XenLab/storage.sh $(OVM)
	Tests/System/XenLab/san.sh $(OVM)

.PHONY: test-cloud-init
test-cloud-init: deps ## Boot Debian's cloud-init with our seed images in QEMU (as root, 10 minutes for each of RELEASES)
	@Deploy/install-packages.sh cloud-init
	$(BUILD_TESTS)
	for release in $(RELEASES); do Tests/System/CloudInit/test.sh $$release swift test --skip-build --filter writeGuestSeeds || exit; done

.PHONY: test-ansible
test-ansible: release ## Test Deploy/ansible with ansible-core and a demonstration pool
	@Deploy/install-packages.sh ansible
	Tests/System/Ansible/test.py $(OVM)

.PHONY: test-backup
test-backup: deps ## Test backups with a real SSH server, a real S3 server with object lock, and two versions of restic (as root)
	@Deploy/install-packages.sh backup
	Tests/System/Backup/install-servers.sh .build/backup-servers
	$(BUILD_TESTS)
	for restic in /usr/bin/restic $(CURDIR)/.build/backup-servers/conda/bin/restic; do \
	  OVM_RESTIC=$$restic OVM_BACKUP_SERVERS=$(CURDIR)/.build/backup-servers swift test --skip-build --no-parallel --filter BackupStoreTests; \
	done

.PHONY: demo-build
# The demo has a debug build, which takes half the time.
demo-build:
	@if [ -x .build/debug/ovm ]; then echo "ovm is built already. The demo takes less than a minute, or some minutes if the sources changed."; \
	  else echo "The first build takes about 8 minutes on two cores, and twice as long on slow ones. The demo then takes less than a minute."; fi
	@Deploy/install-packages.sh demo
	@$(MAKE) --no-print-directory --assume-old=deps pages-if-possible
	swift build --product ovm $(OPTIONS) -debug-info-format $(DEBUG_INFO)

demo: demo-build ## Run a pool of real agents on this machine, until Ctrl-C
	.build/debug/ovm pool demo --dir "$(DEMO_DIR)" --power-cut --backup

demo-once: demo-build ## Run the steps of the demo once; exit status 0 if all succeed
	.build/debug/ovm pool demo --dir "$(DEMO_DIR)" --power-cut --backup --once

bench: release ## Measure writes, reads, failovers, power cuts, hostile clients, every route, the storage, backups and the web UI, with three agents
	Deploy/install-packages.sh benchmarks
	Tests/System/Benchmarks/bench.py $(OVM) --json .build/bench.json
	Tests/System/Benchmarks/placement.py --json .build/bench-placement.json
	Tests/System/Benchmarks/failover.sh $(OVM) 50
	Deploy/install-packages.sh chaos
	Tests/System/Benchmarks/availability.py $(OVM) --json .build/bench-availability.json
	Tests/System/Benchmarks/hostile-clients.sh $(OVM)
	Tests/System/Benchmarks/routes.py $(OVM) --json .build/bench-routes.json
	Tests/System/Benchmarks/storage.py $(OVM) --json .build/bench-storage.json
	Tests/System/Benchmarks/backup.py $(OVM) --json .build/bench-backup.json
	Tests/System/Benchmarks/network.py --json .build/bench-network.json
	@$(MAKE) --no-print-directory deps-web
	.build/web/bin/python Tests/System/Benchmarks/pages.py $(OVM) --json .build/bench-pages.json

bench-peers: release ## Compare ovm with three Incus servers and with three etcd servers, in the same run (as root)
	Deploy/install-packages.sh peers
	unshare --net --mount Tests/System/Benchmarks/pool-work.py $(OVM) --json .build/bench-pool-work.json
	Tests/System/Benchmarks/bench.py $(OVM) --peers --json .build/bench-peers.json
	Tests/System/Benchmarks/placement.py --peers --json .build/bench-placement.json

bench-xen: release ## Measure starts, stops and migrations with ovm and with xl, on real Xen in emulated servers
	Deploy/install-packages.sh laboratory
	Tests/System/XenLab/build-image.sh
	Tests/System/XenLab/bench.sh $(OVM)
	Tests/System/XenLab/bench-disks.sh $(OVM)

chaos: release ## Kill, stop and cut off real agents and holders, then judge the history (DURATION=600 SEED=7 SERVERS=3 PROFILE=fast)
	Deploy/install-packages.sh chaos
	Tests/System/Chaos/chaos.py $(OVM) --history .build/chaos-history.jsonl $(if $(DURATION),--duration $(DURATION)) \
	  $(if $(SEED),--seed $(SEED)) $(if $(SERVERS),--servers $(SERVERS)) $(if $(PROFILE),--profile $(PROFILE))

test-halted: release ## Check with real processes that a halted agent keeps its lease, in a pool without slots (a minute)
	Deploy/install-packages.sh chaos
	Tests/System/Chaos/halted.py $(OVM)

test-judge: ## Test the judge of `make chaos` with planted faults (a second)
	python3 Tests/System/Chaos/test_judge.py

soak: deps ## Kill agents under load, and check that no acknowledged write is lost (KILLS=2000)
	$(BUILD_TESTS)
	OVM_KILLS=$(or $(KILLS),2000) swift test --skip-build --no-parallel --filter KillTests

simulate: release ## Simulate pools: SEED=7, or SEEDS=1..1000 (SERVERS=3 SECONDS=30)
	$(OVM) simulate $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),1..200)) --servers $(or $(SERVERS),3) --seconds $(or $(SECONDS),30)

# The release of this computer comes last, so that $(OVM) fits this computer afterwards.
package: deps pages ## Build ovm, ovm-witness and ovm-client for Debian 12 and 13, in .build/packages (RELEASES=12: for one release)
	@Deploy/install-packages.sh package
	for release in $(RELEASES); do \
	  headers=; [ $$release = $(DEBIAN) ] || headers=$(CURDIR)/.build/xen-headers-$$release; \
	  [ -z "$$headers" ] || [ -d "$$headers" ] || \
	    Deploy/make-debian.sh $$release "$$headers" --mode=chrootless --variant=extract --include=libxen-dev; \
	  OVM_XEN_HEADERS=$$headers $(MAKE) --no-print-directory release; \
	  Deploy/make-packages.sh $(OVM) $$release $(PACKAGES)/debian$$release; \
	  lintian --fail-on error $(PACKAGES)/debian$$release/*.deb; \
	done

proto: ## Generate the Protocol Buffers code again (needs protobuf-compiler and protoc-gen-swift)
	protoc --swift_out=Sources/Adapters/WireFormat/Generated --swift_opt=Visibility=Internal \
	  --swift_opt=UseAccessLevelOnImports=true -I Sources/Adapters/WireFormat/Schema Sources/Adapters/WireFormat/Schema/pool.proto

openapi: ## Write docs/reference/openapi.json again, after a change of an endpoint or a document
	$(BUILD_TESTS)
	OVM_WRITE_OPENAPI=1 swift test --skip-build --filter OpenAPIFileTests

deps-api: ## Install schemathesis (from PyPI) and Glewlwyd (from Debian) into .build, and python3-venv if it is missing (as root)
	@Deploy/install-packages.sh python
	@Tests/System/API/install-schemathesis.sh .build/schemathesis
	@Tests/System/API/install-glewlwyd.sh .build/glewlwyd

test-api: build deps-api ## Test logins with a real provider, and the query port with schemathesis (SEED=7 EXAMPLES=50)
	Tests/System/API/sign-on.py .build/debug/ovm .build/glewlwyd
	Tests/System/API/test-api.sh $(CURDIR)/.build/debug/ovm $(CURDIR)/.build/schemathesis/bin/schemathesis $(SEED)

pages: ## Fetch the libraries of the web UI (from PyPI and Debian), and pack it for the next build of the program
	@Deploy/install-packages.sh pages
	@Sources/WebUI/fetch-parts.sh
	@Sources/WebUI/pack.py

deps-web: ## Install Chromium (as root), and Playwright and axe into .build/web
	@Deploy/install-packages.sh browser
	@[ -x .build/web/bin/pytest ] || { python3 -m venv .build/web && .build/web/bin/pip install --quiet -r Tests/System/Web/requirements.txt; }

test-web-types: ## Check the code of the web UI against the types of docs/reference/openapi.json (seconds)
	@Deploy/install-packages.sh types
	Sources/WebUI/types/generate.py
	tsc --project Sources/WebUI

test-web: pages release deps-web test-web-types ## Test the web UI in a browser, with a real pool
	OVM=$(CURDIR)/$(OVM) .build/web/bin/pytest -q -p no:cacheprovider Tests/System/Web

test-web-backups: pages release deps-web ## Make and restore backups in a browser, with restic (about two minutes)
	OVM=$(CURDIR)/$(OVM) .build/web/bin/pytest -q -p no:cacheprovider Tests/System/Web/slow_backups.py

contact-sheets: pages release deps-web ## Take pictures of all screens, in both themes and sizes, into .build/contact-sheets
	OVM=$(CURDIR)/$(OVM) .build/web/bin/python Tests/System/Web/every_screen.py .build/contact-sheets

screenshots: pages release deps-web ## Take the pictures of the README again
	OVM=$(CURDIR)/$(OVM) .build/web/bin/python Tests/System/Web/screenshots.py

# The modules of the layers Adapters and Services. Simulated pools have only one thread, so the thread sanitizer skips them. The address
# sanitizer skips the long simulations, which would take half an hour and use only memory-safe code.
SANITIZED := OpenSSLTransportTests|DiskImagesTests|WireFormatTests|SQLiteStorageTests|SimulatedHostTests|ServerEnvironmentTests|AgentRuntimeTests|PeerNetworkingTests|APIServerTests|APIClientTests|PoolSetupTests|VolumeStorageTests|BackupStoreTests

test-sanitize: deps ## Run the tests of Adapters and Services with the thread and the address sanitizer
	TSAN_OPTIONS=suppressions=$(CURDIR)/Tests/System/Sanitizers/thread.txt \
	  swift test --no-parallel --sanitize=thread --scratch-path .build-thread --filter '$(SANITIZED)'
	ASAN_OPTIONS=detect_leaks=0 swift test --no-parallel --sanitize=address --scratch-path .build-address --filter '$(SANITIZED)|SimulationKitTests' \
	  --skip SimulationKitTests.PoolSimulationTests

fuzz: ## Fuzz with libFuzzer: all targets, or TARGET=TarArchive (see Tests/System/Fuzzing/Targets; RUNS=20000)
	for target in $(or $(TARGET),$$(ls Tests/System/Fuzzing/Targets | sed 's/Fuzz$$//')); do Tests/System/Fuzzing/fuzz.sh $$target $(RUNS); done

clean: ## Delete everything that was built
	rm -rf .build .build-check .build-thread .build-address .build-fuzz
