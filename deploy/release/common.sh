# Shared by the scripts that make packages. They run in the repository root and set $version first, which may be empty.
# This makes the temporary folder $work, with the programs for this machine in $work/tools.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022

# compile OS ARCH DIR builds the programs. ARMv6 runs on every Raspberry Pi.
compile() {
	programs="./cmd/todo ./cmd/todod"
	[ "$1" != windows ] || programs=./cmd/todo
	CGO_ENABLED=0 GOOS=$1 GOARCH=$2 GOARM=6 go build -trimpath -ldflags="-s -X todod/cmd/internal/cli.version=$version" -o "$3/" $programs
}

# stage OS ARCH PREFIX installs the programs and the manual below PREFIX.
stage() {
	cp -R "$work/tools" "$work/bin" # go does not link them again for the same system
	compile "$1" "$2" "$work/bin"
	deploy/release/install "$work/bin" "$3" "$work/tools"
	rm -r "$work/bin"
	GOOS= GOARCH= go run ./deploy/release/internal/manual "$3/share/doc/todod"
	(cd deploy && cp -R monitoring todod.env todod.service "$3/share/doc/todod/")
}

compile "" "" "$work/tools"
version=$("$work/tools/todod" version | cut -d ' ' -f 2)
