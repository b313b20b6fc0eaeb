# How the tests run, and the recipes of make test and make quick.

# TESTSEED seeds every generated test, and 0 draws a fresh seed. Without it, tests use 1, and targets that explore use 0.
SEED     ?= $(or $(TESTSEED),0)
# Many tests run programs that they build, whose changes the test cache does not see. `make lint` runs vet.
GOTEST   = $(TIMES) $(REPORT) go test -timeout 30m -count=1 -vet=off
# These take longest, so they start first. Many tests wait, so three packages run at a time.
HEAVY    = todod/cmd/todod/e2e todod/server todod/httpapi todod/cmd/todo todod/deploy/tests todod/fsm
BROWSER  = todod/httpapi/page/browser
HOUSEHOLD = todod/httpapi/page/household
PAGE_UNIT = todod/httpapi/page/unit
# These check the source and the other checks, so make lint runs them.
LINTS    = todod/deploy/tests/lint todod/deploy/tests/core todod/deploy/tests/planted todod/httpapi/page/build
# The name of a slow test ends in _Slow. That of a test with a limit in seconds ends in _Timed, and it runs alone.
SLOW     = _(Slow|Timed)$$
# Go's test cache does not see the changes of a program that a test builds, so this leaves out the packages that may do so.
CACHED   = $(shell go list -f '{{.ImportPath}} {{.TestImports}} {{.XTestImports}}' ./... | \
           grep -Ev '/localnode|/clitest|^todod/(cmd|deploy|httpapi/page)/.*os/exec' | cut -d' ' -f1)
# It runs a command, and then lists the tests that were skipped because this machine lacks something.
REPORT   = deploy/need/report
# With TEST_TIMES=FILE, the duration of each test is appended to that file.
TIMES    = $(if $(TEST_TIMES),go run ./deploy/internal/testtimes $(TIMES_FLAGS) $(TEST_TIMES) $@)

# testtimes prints the progress and the final count, also if nobody keeps the times. It compiles the programs
# first, or else the tests that build them would compile the same packages beside go test. GOGC is as in race.
test: TEST_TIMES ?= /dev/null
test: SKIP = $(SLOW)
test: TIMES_FLAGS = -compile './cmd/todo ./cmd/todod'
test:
	@echo "The tests take a few minutes. The first run also compiles everything."
	@GOGC=400 $(GOTEST) -exec 'env -u GOGC' -p 3 -skip '$(SKIP)' \
		$(HEAVY) $(filter-out $(HEAVY) $(BROWSER) $(HOUSEHOLD) $(PAGE_UNIT) $(LINTS),$(shell go list ./...))

# A few tests of the API and of its formats start Node.js or Python. They are here too, and `make test` reports their skips.
quick:
	@go test -vet=off -timeout 30m -skip '$(SLOW)' $(CACHED) ./httpapi/api
	@$(GOTEST) ./deploy/tests/lint
