# The targets that prepare a release.

GOVULNCHECK = golang.org/x/vuln/cmd/govulncheck@v1.11.0
FUZZTIME ?= 1s
# The parts of release-check. Those of the second line need root or programs that CI does not install.
TARGETS  = race compat same-results future-test simulate planted browser-late fuzz cross \
           arm-test wine-test apps-test container-test home-test plug-test install-test
DURATION ?= 2h
LOGS     ?= 200

### Before a release
.PHONY: release-check same-results future-test simulate planted browser-late fuzz cross arm-test wine-test apps-test
.PHONY: container-test home-test plug-test install-test vuln pictures golden

release-check: ## before a release: all that make check leaves out, for hours; TARGETS="fuzz cross" runs a part
	@TODOD_TEST_STRICT=1 MAKE='$(MAKE)' deploy/tests/run-targets $(foreach target,$(TARGETS),'$(target) TIER=release FUZZTIME=5s')

# Needs the git history.
same-results: ## apply random logs with 0.14.0 and this checkout, and compare all results and hashes; LOGS=200 is their number
	TESTSEED=$(SEED) COMPARE_LOGS=$(LOGS) go test -timeout 0 -count=1 -vet=off ./fsm -run '^TestSameResultsAsRelease$$'

# This test needs the real time, because Node.js checks the age of a signature.
REAL_CLOCK = TestE2EChangesThroughAFailover_Race_Slow/standardwebhooks
future-test: ## make test and the _Race_Slow tests with Go's clock ten years ahead
	deploy/tests/days-ahead 3700 $(MAKE) --no-print-directory test SKIP='$$(UNRACED)|$(REAL_CLOCK)'

# Fresh seeds. A story that fails is kept in server/testdata/stories.
simulate: ## crash simulated nodes after each durable write, apply random logs, and damage each file; with DURATION, random stories follow
	TESTSEED=$(SEED) SIM_RUNS=3 go test -timeout 1h -count=1 -vet=off ./server -run '^TestCrashPoints_Slow$$'
	TESTSEED=$(SEED) SIM_RUNS=500 go test -timeout 1h -count=1 -vet=off ./fsm -run '^TestRandomLogs_Slow$$'
	TESTSEED=$(SEED) SIM_RUNS=100 go test -timeout 1h -count=1 -vet=off ./fsm -run '^TestHistoryLayoutsAgree_Slow$$'
	TESTSEED=$(SEED) DAMAGE_RUNS=1 go test -timeout 1h -count=1 -vet=off ./cmd/todod/e2e -run '^TestE2EFollowTheAdvice_Slow$$'
	TESTSEED=$(SEED) SIM_RUNS=200 go test -timeout 1h -count=1 -vet=off ./server -run '^TestReplacements_Slow$$'
	TESTSEED=$(SEED) SIM_RUNS=200 go test -timeout 1h -count=1 -vet=off ./server -run '^TestLifetimes_Slow$$'
	TESTSEED=$(SEED) SIM_RUNS=216 go test -timeout 1h -count=1 -vet=off ./server -run '^TestRollbacks_Slow$$'
	REPLACE_ROUNDS=20 go test -timeout 1h -count=1 -vet=off ./cmd/todod/e2e -run '^TestE2EReplaceEveryMachine_Slow$$'
	$(if $(filter file,$(origin DURATION)),,TESTSEED=$(SEED) SIM_TIME=$(DURATION) go test -timeout 0 -count=1 -vet=off ./server -run '^TestSimulator$$')

planted: ## plant bugs, one at a time, and check that the tests find each
	go run ./deploy/tests/planted

browser-late: ## the tests of the web page with late replies, and without waiting for an idle page
	TESTSEED=$(SEED) LATE_MS=$(or $(LATE_MS),500) $(GOTEST) -timeout 1h $(BROWSER)

fuzz: ## each fuzz target for FUZZTIME (1s)
	@deploy/tests/fuzz $(FUZZTIME)

cross: ## compile and vet for the other systems
	GOOS=darwin GOARCH=arm64 go vet -tags house ./...
	GOOS=linux GOARCH=arm GOARM=6 go vet -tags house ./...
	GOOS=freebsd GOARCH=amd64 go build ./cmd/todod ./cmd/todo
	GOOS=windows GOARCH=amd64 go build -o /dev/null ./cmd/todo

# It needs qemu-user-static, and 8 GiB of free disk space.
arm-test: ## run amd64, arm64 and 32-bit ARM in one cluster, and fill a 32-bit node
	ARM_TEST=1 $(GOTEST) -v ./deploy/tests/arm

# It needs a Wine with bcryptprimitives.dll, which every Go program loads. Debian 12's Wine 8 lacks that file.
wine-test: ## check under Wine that the command of todo lock ends with the lock on Windows
	GOOS=windows GOARCH=amd64 go test -count=1 -vet=off -exec wine ./cmd/todo/internal/job

# The tests with the tag house play a whole household. The tag spares make test the compiling of a browser's driver.
# It needs root, thunderbird and certutil. unshare keeps all its traffic on this machine.
apps-test: ## let Thunderbird sign in over HTTPS, and add, tick, postpone and move to-dos in a shared list
	APPS_TEST=1 $(GOTEST) -tags house -v -exec 'unshare --net' -run '^TestApps' ./cmd/todod/e2e

# It needs root, docker.io, iptables, caddy, docker-compose and traefik. It starts an engine of its own, which has no way out.
container-test: ## run deploy/single/compose.yaml on Docker, through restarts, forged addresses and backups
	CONTAINER_TEST=1 $(GOTEST) -v -exec 'unshare --net --mount' ./deploy/tests/container

# It needs root, keepalived, nftables, restic, chromium and certutil. Its machines are network namespaces without a way out.
home-test: ## get a certificate without an open port, renew it after a machine died, and restore from restic after a fire
	HOME_TEST=1 $(GOTEST) -tags house -v -run '^TestHome' ./cmd/todod/e2e

# It needs root, keepalived, caddy, nginx, vdirsyncer, chromium and certutil. unshare keeps all its traffic on this machine.
# Each test needs a namespace of its own, and so a process.
PLUG_TESTS ?= TestPullThePlug|TestHouseLosesPower
plug-test: build ## cut the power of each of three machines, then of all, which return with wrong clocks
	$(foreach name,$(subst |, ,$(PLUG_TESTS)),PLUG=1 $(GOTEST) -tags house -v -exec 'unshare --net' -run '^$(name)$$' ./cmd/todod/e2e &&) true

install-test: ## as root: install, upgrade and remove the package in Debian 13 and 12 under qemu
	deploy/tests/vm/run

# It reads Go's vulnerability database on the internet, so it is no part of `make check`.
vuln: ## look for known vulnerabilities in the code that the programs call
	go run $(GOVULNCHECK) ./cmd/todod ./cmd/todo

pictures: ## take the pictures of the web page again
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && PICTURES=$$dir go test ./httpapi/page/browser -count=1 -run '^Test(Readme|LabPage)' && \
	for colours in light dark; do cp "$$dir/TestReadmePictures-$$colours.png" deploy/pictures/page-$$colours.png && \
		cp "$$dir/TestLabPage-$$colours.png" deploy/pictures/lab-$$colours.png && \
		cp "$$dir/TestReadmePhone-$$colours.png" deploy/pictures/phone-$$colours.png; done

# The golden files of a release never change: they stand for it in the tests of all later ones. Add to RELEASED at a release.
override RELEASED = v0 v1 v2 v3 v4 v5 v6 v7 v8 v9 v10 v11
RELEASE ?= v11
golden: ## make the golden files of the unreleased format, which pin its log, replica and backup
	$(if $(filter-out $(RELEASED),$(RELEASE)),,$(error format $(RELEASE) is released, so its golden files never change: add a new version))
	rm -rf fsm/testdata/golden/$(RELEASE)
	GOLDEN=$(RELEASE) go test ./fsm -count=1 -run '^TestGolden'
