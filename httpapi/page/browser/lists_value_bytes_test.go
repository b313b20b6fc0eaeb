package browser_test

import (
	"encoding/base64"
	"strings"
	"testing"
)

func TestBinaryValueIsOnlyDownloaded(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	put := func(value string) {
		encoded := base64.StdEncoding.EncodeToString([]byte(value))
		command := object{"op": "put", "list": "app", "key": "sites/a #1?.html", "base64": encoded, "ttl": 3600}
		call(t, node, "POST", "/v1/batch", object{"commands": []object{command}})
	}
	const row = `aside [data-field="bytes"]`
	put("draft")
	b := open(t, node, "/list/app/1")
	b.waitValue("aside .notes", "draft")

	// The open details follow a put of bytes, and lose their field.
	put("\x00\x01\x02")
	b.waitText(row, "Value: 3 bytes")
	page := "<script>alert(1)</script>" + strings.Repeat("\xff", 19_975)
	put(page)
	b.waitText(row, "Value: 20,000 bytes")
	b.waitText(row, "Expires 1 hour after")
	b.waitText("li.row .noted", "20000 B")
	b.expect("the field for notes", query("aside .notes")+" === null", "true")
	b.waitHistory("Value from 3 bytes to 20,000 bytes")

	name, content := b.savedBy(func() { b.click(row + " button") })
	if !strings.HasPrefix(name, "a #1") || content != page {
		t.Errorf("the download is %q with %d bytes, want the last part of the key with the value", name, len(content))
	}
	b.checkLook(axeCore(t), "binary value")

	// Text can be edited again.
	put("plain")
	b.waitValue("aside .notes", "plain")
	b.expect("the row for bytes", query(row)+" === null", "true")
}
