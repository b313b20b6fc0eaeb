# The targets of make check, and their core.

STATICCHECK = honnef.co/go/tools/cmd/staticcheck@v0.8.2
# Without -diff, this applies what make lint asks for. The results of the three fixers are harder to read than what they replace.
GOFIX       = go fix -tags compat,house -embedlit=false -stringsbuilder=false -stditerators=false
SHORT    ?= -short
# TIER=core runs only a target's core, as CI does. With TIER=release, race and compat run what they otherwise leave out.
TIER     =
$(if $(filter-out core release,$(TIER)),$(error TIER is "$(TIER)": set it to core or release, or leave it out))
# It prints the arguments of go test that select the core's slow, browser or race tests.
CHOOSE   = go run ./deploy/tests/core
TIMED    = _Timed$$
# A slow test of concurrency ends in _Race_Slow, and race runs it too. This matches the other slow and timed tests.
UNRACED  = ^Test[^_]*$(SLOW)
# The packages that have _Slow tests, the heavy ones first. Only e2e has _Timed ones, which deploy/tests/lint checks.
SLOW_IN  = $(HEAVY) $(sort $(dir $(shell grep -rlE --include='*_test.go' '^func Test.*_Slow.t ' ./*)))
# The race detector can find nothing in these: they only run programs that are built without it, or run in one goroutine.
NORACE   = todod/(cmd/internal/calendartest|deploy/tests|deploy/internal/.*|deploy/tests/lint|deploy/tests/planted|httpapi/page/.*|fsm/todo|httpapi/text/quick|server/calendar/recur|httpapi/format|httpapi/internal/(ical|intake))
# Programs do not sleep a second before they exit. The arithmetic of TLS handshakes and of password hashes shares no memory, so it is not instrumented.
# Such code must not use the size-specialized allocator, which the detector does not see. Reused memory would look like a race.
RACEENV  = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 GOEXPERIMENT=nosizespecializedmalloc \
           GOFLAGS='$(GOFLAGS) -gcflags=golang.org/x/crypto/argon2=-race=false $(foreach p,mlkem edwards25519 nistec bigmod,-gcflags=crypto/internal/fips140/$(p)/...=-race=false)'

# The core runs the quick tests of these under the race detector: the engine, the Go client and the streams of events.
RACE_CORE = ./server/raft/... ./fsm/machine ./httpapi/api/... ./httpapi/internal/routes/changes

### Check a change
.PHONY: core check lint slow-test browser household race client compat chaos

core: ## the core of the targets below lint, which CI runs after make test and make lint
	@$(MAKE) --no-print-directory slow-test browser household race client compat chaos TIER=core SEED=$(or $(TESTSEED),1)

check: SEED = $(or $(TESTSEED),1)
check: test lint slow-test browser household race client compat chaos ## make test, and then all targets below, whole

lint: export GOGC = 400
lint: ## vet, staticcheck, go fix, a tidy go.mod, the rules in deploy/tests/lint, and the page's types and style
	go vet -tags compat,house ./...
	go vet -tags next ./fsm/...
	go run $(STATICCHECK) -tags house ./...
	$(GOFIX) -diff ./...
	go mod tidy -diff
	$(GOTEST) -skip '$(SLOW)' $(LINTS)
	go run ./httpapi/page/build -check
	cd httpapi/page && $(BIOME) ci --error-on-warnings

# Most of these tests wait for nodes and timers, so more of them run at a time than there are cores.
slow-test: ## the sweeps and the other slow tests
ifeq ($(TIER),core)
	chosen=$$($(CHOOSE) slow) && $(GOTEST) -p 2 -parallel 4 $$chosen
else
	$(GOTEST) -tags next '-gcflags=todod/...=-N -l -dwarf=false' -run 'Golden|Next|Version|Unknown|Older|CanPropose' -skip 'KeepsItsHashes' ./fsm
	$(GOTEST) -p 2 -parallel 4 -run '$(SLOW)' -skip '$(TIMED)' $(SLOW_IN)
	$(GOTEST) -run '$(TIMED)' ./cmd/todod/e2e
endif

# These tests wait for a fifth of their time, so one more runs at a time than there are cores.
browser: TABS = $$(($$(getconf _NPROCESSORS_ONLN) + 1))
browser: ## the tests of the web page, in Chromium, Firefox and WebKit
	$(GOTEST) $(PAGE_UNIT)
ifeq ($(TIER),core)
	chosen=$$($(CHOOSE) browser) && $(GOTEST) -parallel $(TABS) $$chosen
else
	$(GOTEST) -parallel $(TABS) $(BROWSER)
endif

# The core plays two stories of each kind, and the whole target four.
household: ## three people use the page's queue offline and on journeys, against a real node
	$(if $(filter core,$(TIER)),HOUSEHOLD_STORIES=2) $(GOTEST) $(HOUSEHOLD)

# With more threads, the timers of a synctest bubble can crash the race detector (go.dev/issue/78156). It finds races on one
# thread too, because it checks the order of accesses. The nodes that tests start use all cores.
# Only e2e builds its programs with the detector. The others build them without cgo, so they reuse what make test compiled.
# GOGC makes the compiler faster. The tests do not get it, because it would lift the nodes' limit on memory.
race: RACE = $(RACEENV) GOGC=400 $(GOTEST) -timeout 1h -race $(SHORT) -p 3 -cpu 1 -parallel 2 -exec 'env -u GOGC -u GOEXPERIMENT CGO_ENABLED=0'
race: RACE_IN = ./server ./cmd/todod/e2e ./httpapi ./fsm $$(go list ./... | grep -Evx '$(NORACE)')
race: ## the quick tests and the _Race_Slow tests under the race detector; it needs a C compiler
ifeq ($(TIER),core)
	$(RACE) -skip '$(SLOW)' $(RACE_CORE)
	chosen=$$($(CHOOSE) race) && $(RACE) $$chosen
else ifeq ($(TIER),release)
	$(RACE) -run '$(UNRACED)' -skip '$(TIMED)' $(RACE_IN)
	$(RACEENV) $(GOTEST) -race $(SHORT) -run '$(TIMED)' ./cmd/todod/e2e
else
	$(RACE) -skip '$(UNRACED)' $(RACE_IN)
endif

# A module of its own, so that only this fetches the generator. If that fails, it says so and succeeds.
client: build ## generate a client from /openapi.json and use it
	cd deploy/tests/client && go run . -todod ../../../bin/todod

# Needs the git history. The released programs stay in the user's cache folder.
compat: ## run the latest release beside this checkout, and open the data of three releases
	COMPAT_TIER=$(TIER) $(GOTEST) -parallel 4 -tags compat ./deploy/tests/compat

# go run ./deploy/chaos -list prints the faults. TESTSEED=n repeats those of an earlier run.
chaos: ## a minute of faults on real nodes under load, every answer checked
	go run ./deploy/chaos -seed $(SEED) -for 60s -part 45
