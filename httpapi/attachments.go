package httpapi

import (
	"crypto/sha256"
	"errors"
	"io"
	"mime"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/server"
	"todod/server/nodeerr"
)

var attachmentRoutes = []route{
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/attachments", addAttachment, []string{"name"}, about{
		id: "addAttachment", who: writer, does: "Attach a file to an entry",
		more: "The body is the file, of 1 byte to 10 MiB. It becomes a comment, which the routes of comments list and delete. " +
			"The request has no time limit as a whole. It needs cluster version 3.",
		how:    writes | checksETag,
		body:   formats{octets[0]: "The bytes of the file."},
		status: http.StatusCreated,
		needs:  []string{"name"},
		gives: api.Comment{
			ID:         2,
			By:         "eve",
			Time:       exampleTime,
			Attachment: &api.Attachment{Name: "tap.jpg", Type: "image/jpeg", Size: 84_000, SHA256: strings.Repeat("9f86d081", 8)},
		},
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
		words: openapi.Words{"name": {
			Description: "The name of the file, without slashes or control characters.",
			MinLength:   1,
			MaxLength:   todo.MaxFile,
			Examples:    []any{"tap.jpg"},
		}},
	}},
	{http.MethodGet, "/v1/lists/{list}/entries/{id}/attachments/{comment}", getAttachment, readParams, about{
		id:    "getAttachment",
		who:   reader,
		does:  "Download the file of an attachment",
		more:  "Browsers show the four kinds of picture, and save all other files.",
		how:   reads,
		gives: attachmentFormats(),
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
}

var attachmentWords = openapi.Words{
	"attachment":        {Description: "The file of a comment."},
	"Attachment.name":   {Description: "Its name, as sent."},
	"Attachment.type":   {Description: "Its media type. The bytes decide it.", Enum: enumOf(todo.AttachmentTypes())},
	"Attachment.size":   {Description: "Its size in bytes.", Minimum: openapi.Int(1), Maximum: openapi.Int(todo.MaxAttachment)},
	"Attachment.sha256": {Description: "The hash of its bytes, in hex."},
	"attachments": {Description: "How much room the attachments of all lists take. " +
		"Only admins get it, from cluster version 3 on."},
	"AttachmentUsage.used_bytes": {Description: "The bytes of all attachments. Uploads and deleted files count until they are swept."},
	"limit_bytes":                {Description: "The setting attachments_mib, in bytes."},
	"attachments_mib": {Description: "How many MiB all attachments may take. " +
		"Absent: 256. 0 refuses uploads. " +
		"A lower value deletes nothing. " +
		"It needs cluster version 3.",
		Maximum: openapi.Int(todo.MaxAttachmentsMiB)},
}

func attachmentFormats() formats {
	all := formats{}
	for _, kind := range todo.AttachmentTypes() {
		all[kind] = ""
	}
	return all
}

var errFileTooLarge = problem.New(api.CodeTooLarge,
	"a file may have at most %d MiB: shrink it, or put a link to it into a comment", todo.MaxAttachment>>20)

// addAttachment attaches the body to the entry in the path, as a comment with a file. It receives the whole body into
// a temporary file first, so that a slow or broken upload never reaches the log.
func addAttachment(req *request) (err error) {
	// After an error, discard (drain) the rest of the body. Some clients read the response only after sending it all.
	defer func() {
		switch {
		case err == nil, req.r.Header["Expect"] != nil: // with Expect, the client has not begun, or watches for a response
		case api.Statuses[problem.From(err).Code] < http.StatusTooManyRequests: // a final refusal: answer first, then drain
			req.drainAfterAnswer = true
		default: // 429 or 5xx: the client will retry, so let it finish this upload first
			req.drain()
		}
	}()

	req.query.require("name")
	name := req.query.text("name")
	if err := req.checkUpload(name); err != nil {
		return err
	}
	author, err := req.commenter()
	if err != nil {
		return err
	}
	if err := req.checkRoom(); err != nil {
		return err
	}

	endTransfer, err := req.beginTransfer()
	if err != nil {
		return err
	}
	defer endTransfer()

	spool, err := req.s.spool()
	if err != nil {
		return err
	}
	defer spool.Close()

	req.clearWriteDeadline()
	file, err := req.receiveFile(spool)
	if err != nil {
		return err
	}

	file.Name = name
	req.upload = spool.Reader()
	return req.sendNewComment(todo.Comment{File: file}, author)
}

// checkUpload refuses what is wrong with an upload in itself.
func (req *request) checkUpload(name string) error {
	if req.query.err != nil {
		return req.query.err
	}
	if err := todo.AttachmentName(name); err != nil {
		return err
	}
	if req.r.ContentLength > todo.MaxAttachment {
		return errFileTooLarge
	}
	return req.checkUncompressed()
}

// checkRoom refuses an upload whose Content-Length exceeds the room in the cluster or the quota. It reserves nothing,
// because the file may never arrive. If this node cannot tell, it returns nil, and the write decides.
func (req *request) checkRoom() error {
	if req.r.ContentLength <= 0 {
		return nil
	}
	code := todo.OK
	upload := fsm.Reservation{Size: req.r.ContentLength, List: req.list, Key: req.r.Header.Get("Idempotency-Key")}
	// Confirm a refusal linearizably. This replica may lack a deletion, or the result of an earlier attempt.
	for _, level := range []server.Level{server.Stale, server.Linearizable} {
		view, err := req.openTimedView(server.ReadOptions{Level: level})
		if err != nil {
			return nil
		}
		code = view.CheckUpload(upload)
		view.Close()
		if code != fsm.AttachmentsFull && code != fsm.OverQuota {
			return nil
		}
	}
	return problem.Refusal(code)
}

// spool returns a temporary file, in the data folder if the node has one.
func (s *Server) spool() (*server.Spool, error) {
	if n, ok := s.node.(interface{ Spool() (*server.Spool, error) }); ok {
		return n.Spool()
	}
	return server.NewSpool(os.TempDir(), func(int64) error { return nil })
}

// receiveFile copies the body into a temporary file, and returns its size, hash and detected media type.
func (req *request) receiveFile(spool *server.Spool) (*todo.Attachment, error) {
	sum := sha256.New()
	size, err := io.Copy(io.MultiWriter(spool, sum), io.LimitReader(timedReader{req}, todo.MaxAttachment+1))
	if _, isNodeError := errors.AsType[*nodeerr.Error](err); isNodeError { // the temporary file has failed, not the client
		return nil, err
	}
	switch {
	case err != nil:
		return nil, problem.New(api.CodeInvalid, "the file did not arrive completely, and nothing was stored: send it again")
	case size > todo.MaxAttachment:
		return nil, errFileTooLarge
	case size == 0:
		return nil, problem.New(api.CodeInvalid, "the file is empty: choose another one")
	}

	_ = req.control().SetReadDeadline(time.Time{}) // the body is complete
	head := make([]byte, min(size, 512))           // DetectContentType looks no further
	if _, err := spool.Reader().ReadAt(head, 0); err != nil {
		return nil, err
	}

	file := &todo.Attachment{Type: http.DetectContentType(head), Size: size, SHA256: [sha256.Size]byte(sum.Sum(nil))}
	if !slices.Contains(todo.AttachmentTypes(), file.Type) {
		file.Type = octets[0] // application/octet-stream
	}
	return file, nil
}

// getAttachment sends the attached file in the path. Browsers show a picture, save any other file, and run nothing.
func getAttachment(req *request) error {
	file, err := req.findAttachment()
	if err != nil {
		return err
	}

	disposition := "attachment"
	if strings.HasPrefix(file.Type, "image/") {
		disposition = "inline"
	}
	h := req.w.Header()
	h["X-Content-Type-Options"] = noSniff
	h["Cache-Control"] = noStore
	req.setHeader("Content-Type", file.Type)
	req.setHeader("Content-Length", strconv.FormatInt(file.Size, 10))
	req.setHeader("Content-Disposition", mime.FormatMediaType(disposition, map[string]string{"filename": file.Name}))
	req.setHeader("Content-Security-Policy", "default-src 'none'; sandbox")
	req.w.WriteHeader(http.StatusOK)

	if req.r.Method != http.MethodHead {
		err = req.copyAttachment(timedWriter{req}, file)
	}
	req.abort = err != nil // the status is sent, so only a broken connection can report the failure
	return nil
}

// copyAttachment writes an attached file to out, without checking rights. It reads each chunk in a view of its own, so
// that a slow writer keeps no view open.
func (req *request) copyAttachment(out io.Writer, file *todo.Attachment) error {
	var chunk []byte
	for offset := int64(0); offset < file.Size; offset += fsm.ChunkSize {
		view, err := req.s.node.Read(req.r.Context(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
		if err != nil {
			return err
		}
		chunk = view.AppendChunk(chunk[:0], file, offset)
		view.Close()
		if len(chunk) == 0 {
			return errors.New("an attached file was deleted meanwhile")
		}
		if _, err := out.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}

// findAttachment returns the file that the path names, if the caller may read it.
func (req *request) findAttachment() (*todo.Attachment, error) {
	number, err := req.commentNumber()
	if err != nil {
		return nil, err
	}
	view, err := req.read(server.Linearizable)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	switch file, ok := view.Attachment(req.list, req.id, number); {
	case !ok:
		return nil, problem.Missing(view.View, req.list, req.id)
	case file == nil: // the entry exists, but has no such attachment
		return nil, problem.Refusal(todo.NoComment)
	default:
		return file, nil
	}
}

// attachmentUsage returns the room that attachments take on this node, or nil if it cannot tell.
func (req *request) attachmentUsage() *api.AttachmentUsage {
	r, err := req.s.node.Read(req.r.Context(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
	if err != nil {
		return nil
	}
	defer r.Close()
	used, limit := r.AttachmentUsage()
	return &api.AttachmentUsage{UsedBytes: used, LimitBytes: limit}
}
