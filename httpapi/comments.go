package httpapi

import (
	"net/http"
	"strings"
	"unicode/utf8"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/mention"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
	"todod/httpapi/strict"
	"todod/server"
)

var remark = api.Comment{ID: 1, By: "eve", Time: exampleTime, Text: "Bring the card."}

var commentRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/entries/{id}/comments", viewHandler(getComments), readParams, about{
		id: "listComments", who: reader, does: "Read the comments and attachments of an entry", more: "The entry may be in the trash.",
		how: reads, gives: api.Comments{Comments: []api.Comment{remark}}, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/comments", addComment, nil, about{
		id:   "addComment",
		who:  writer,
		does: "Add a comment to an entry",
		more: "The entry gets a new rev. " +
			"It can have 500 comments, attachments included. " +
			"A comment cannot be edited or undone. " +
			"It needs cluster version 3.",
		how:    writes | checksETag,
		body:   api.NewComment{Text: remark.Text},
		gives:  remark,
		status: http.StatusCreated,
		fails:  []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodDelete, "/v1/lists/{list}/entries/{id}/comments/{comment}", deleteComment, nil, about{
		id:   "deleteComment",
		who:  writer,
		does: "Delete a comment or an attachment permanently",
		more: "Only its sender and the owner of the list may. " +
			"A guest who moves the entry into a list of their own does not gain that right.",
		how:   writes | checksETag,
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
}

var commentWords = openapi.Words{
	"comment": {
		Type:        number,
		Description: "The id of a comment or an attachment of the entry.",
		Minimum:     openapi.Int(1),
		Format:      "uint64",
		Examples:    []any{1},
	},
	"comments":         {Description: "The comments and attachments, oldest first.", MaxItems: todo.MaxComments},
	"comment_count":    {Description: "How many comments with a text it has."},
	"attachment_count": {Description: "How many attachments it has."},
	"Comment":          {Description: "A remark or a file on an entry. It has either text or attachment."},
	"Comment.id": {
		Description: "Counts up from 1 in each entry, and stays when the entry moves. An id is never used again.",
		Minimum:     openapi.Int(1),
	},
	"Comment.by":     {Description: "Who sent or imported it. Absent if there were no accounts."},
	"Comment.author": {Description: "Who wrote an imported comment, as its file says. It is plain text and names no account."},
	"Comment.time":   {Description: "When it was written, in UTC."},
	"Comment.text":   {Description: "Plain text."},
	"mentions":       {Description: "The names in the text that mean present readers of the list, in order. Exports omit it."},
	"protected":      {Description: "A guest moved it out of another person's list, so owning this list gives you no right to delete it."},
	"Mention":        {Description: "A name after an @."},
	"Mention.person": {Description: "The present account name of the person who was meant."},
	"Mention.offset": {Description: "How many Unicode code points of the text come before the @."},
	"Mention.length": {Description: "The code points of the @ and the name."},
	"NewComment.text": {
		Description: "Plain text of at most 4,096 bytes. " +
			"@name tells a reader of the list. " +
			"From cluster version 4 that may also be a display name, or a first name that only one reader has.",
		MinLength: 1,
		MaxLength: todo.MaxComment,
	},
}

func getComments(req *request, view *server.Reading) (api.Comments, error) {
	all, ok := view.Comments(req.list, req.id)
	if !ok {
		return api.Comments{}, problem.Missing(view.View, req.list, req.id)
	}
	out := api.Comments{Comments: make([]api.Comment, len(all))}
	view.ShowComments(req.list, all)
	for i := range all {
		out.Comments[i] = shownComment(&all[i])
	}
	return out, nil
}

// shownComment converts a comment that View.ShowComments has prepared to its API form. c.Meant has the @mentions as byte
// ranges, which the API counts in code points.
func shownComment(c *todo.Comment) api.Comment {
	out := wire.Comment(c)
	var mentions []api.Mention
	for _, m := range c.Meant {
		mentions = append(mentions, api.Mention{
			Person: m.Person,
			Offset: utf8.RuneCountInString(c.Text[:m.From]),
			Length: utf8.RuneCountInString(c.Text[m.From:m.To]),
		})
	}
	// A comment has a Keeper if a guest has moved it out of another person's list.
	out.Protected = c.Keeper != ""
	if mentions != nil {
		out.Mentions = &mentions
	}
	return out
}

func addComment(req *request) error {
	var in api.NewComment
	if err := decode(req, &in); err != nil {
		return err
	}
	by, err := req.commenter()
	if err != nil {
		return err
	}
	return req.sendNewComment(todo.Comment{Text: in.Text}, by)
}

// commenter returns the caller's name as the author of a comment. It fails if the caller cannot comment in the list, so
// that no attached file is read in vain.
func (req *request) commenter() (name string, err error) {
	view, err := req.latest()
	if err != nil {
		return "", err
	}
	defer view.Close()
	switch right := view.May(req.list); {
	case right == todo.NoRight:
		return "", problem.NoList(view.View, req.list)
	case right < todo.Write:
		return "", problem.Refusal(fsm.Forbidden)
	case view.Version() < commentsVersion:
		return "", problem.New(api.CodeVersion, "comments and attachments need cluster version 3: upgrade all nodes first")
	}
	return view.CommentAuthor(), nil
}

// sendNewComment resolves the @mentions of a comment, adds it to the entry in the path, and responds with it.
// The response is built here, because the result of the write has only the comment's number and time.
func (req *request) sendNewComment(comment todo.Comment, author string) error {
	// The response gets a copy, in which mentions have account names.
	shown := []todo.Comment{comment}
	if strings.Contains(comment.Text, "@") && comment.Check() == nil { // the write refuses an invalid comment
		view, err := req.openTimedView(server.ReadOptions{Level: server.Linearizable}) // a share or a name may be new
		if err != nil {
			return err
		}
		findMentions(view.View, req.list, &comment)
		shown[0] = comment
		shown[0].Time = view.Now().UnixMilli()
		view.ShowComments(req.list, shown)
		view.Close()
	}

	res, err := req.writeAtPath(todo.Op{Kind: todo.AddComment, Comments: []todo.Comment{comment}})
	if err != nil {
		return err
	}
	comment = shown[0]
	comment.Number = res.Items[0].Comment
	comment.By = author
	comment.Time = res.Time
	return req.sendJSON(http.StatusCreated, applicationJSON, shownComment(&comment))
}

// findMentions records whom a new comment names. An older cluster cannot store that.
func findMentions(view *fsm.View, list string, c *todo.Comment) {
	if view.Version() < mentionsVersion {
		return
	}
	var names mention.Names
	profiles := view.Profiles()
	for _, p := range view.Readers(list) {
		names.Add(p.ID, p.Name, profiles[p.ID].DisplayName)
	}
	c.Meant = names.Find(c.Text)
	c.Resolved = true
}

// deleteComment permanently deletes the comment or attachment in the path.
func deleteComment(req *request) error {
	number, err := req.commentNumber()
	if err != nil {
		return err
	}
	res, err := req.writeAtPath(todo.Op{Kind: todo.DeleteComment, Comment: number})
	switch {
	case res.Code == todo.NoEntry && req.isInTrash(res.Rev):
		return problem.New(api.CodeNotFound, "the to-do is in the trash: restore it first, or delete it permanently with all its comments")
	case err != nil:
		return err
	}
	return req.sendStatus(http.StatusNoContent)
}

// isInTrash reports whether the entry in the path, which a write at rev has missed, is in the trash.
func (req *request) isInTrash(rev uint64) bool {
	r, err := req.openTimedView(server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return false
	}
	defer r.Close()
	_, ok := r.Comments(req.list, req.id)
	return ok
}

// commentNumber returns the comment that the path names.
func (req *request) commentNumber() (uint64, error) {
	number, err := strict.Number(req.vars.comment)
	if err != nil {
		return 0, &todo.Invalid{Field: "comment", Reason: err.Error()}
	}
	return number, nil
}
