package httpapi

import (
	"net/http"

	qr "github.com/piglig/go-qr"

	"todod/fsm/todo"
)

// maxQRText is the longest text of a QR code, in bytes. Phones cannot scan much denser codes from a screen.
const maxQRText = 500

// The route is a POST because the text may be a one-time link, and URLs end up in the logs of proxies.
var qrRoutes = []route{
	{http.MethodPost, "/qr.txt", postQR, nil, about{
		id: "makeQRCode", who: person, does: "Make a QR code for the web page",
		more: "The text has 1 to 500 bytes. The answer has a line for each row of the code, with 1 for dark and 0 for light.",
		body: formats{"text/plain": "https://todo.example/"}, gives: formats{"text/plain": ""},
	}},
}

// postQR sends the QR code of the body as text, with a line for each row, 1 for dark and 0 for light.
func postQR(req *request) error {
	text := req.s.buffer()
	defer req.s.release(text)
	if err := req.readBody(text); err != nil {
		return err
	}
	if text.Len() == 0 || text.Len() > maxQRText {
		return &todo.Invalid{Field: "body", Reason: "must have 1 to 500 bytes"}
	}

	code, err := qr.EncodeBinary(text.Bytes(), qr.Medium)
	if err != nil {
		return err
	}

	var rows []byte
	for y := range code.Size() {
		for x := range code.Size() {
			bit := byte('0')
			if code.Module(x, y) {
				bit = '1'
			}
			rows = append(rows, bit)
		}
		rows = append(rows, '\n')
	}

	req.w.Header()["Cache-Control"] = noStore
	return req.send(http.StatusOK, textPlain, rows)
}
