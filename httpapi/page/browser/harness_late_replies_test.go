package browser_test

import (
	"fmt"
	"hash/crc32"
	"os"
	"strconv"
	"testing"

	"todod/deploy/testseed"
)

// lateLimit is LATE_MS, the longest delay of a reply in milliseconds. If it is set, actions do not wait for an idle page.
var lateLimit, _ = strconv.Atoi(os.Getenv("LATE_MS"))

// lateRepliesJS delays every third reply on average. A delay depends only on the seed, the method, the path and the
// number of such requests in the document, so other requests do not change it.
const lateRepliesJS = `{
	const [seed, limit] = [%d, %d];
	const [send, later, counts] = [fetch, setTimeout, new Map()];
	const draw = (text) => {
		let hash = seed;
		for (const letter of text) {
			hash = Math.imul(hash ^ letter.codePointAt(0), 0x9e3779b1);
			hash ^= hash >>> 15;
		}
		return (hash >>> 0) / 2 ** 32;
	};
	window.fetch = async (what, init) => {
		const name = (init?.method ?? "GET") + new URL(what.url ?? what, location.href).pathname;
		counts.set(name, (counts.get(name) ?? 0) + 1);
		const share = 3 * draw(counts.get(name) + name);
		const reply = await send(what, init);
		if (share < 1) await new Promise((done) => later(done, share * limit));
		return reply;
	};
}
`

// lateRepliesScript returns the script that delays a test's replies, or "" without LATE_MS.
func lateRepliesScript(t testing.TB) string {
	if lateLimit == 0 {
		return ""
	}
	stream := uint64(crc32.ChecksumIEEE([]byte(t.Name())))
	return fmt.Sprintf(lateRepliesJS, testseed.Rand(t, stream).Uint32(), lateLimit)
}
