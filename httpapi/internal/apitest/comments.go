package apitest

import (
	"encoding/json"
	"net/http"

	"todod/httpapi/api"
)

func CommentBody(text string) string {
	body, _ := json.Marshal(api.NewComment{Text: text})
	return string(body)
}

func (a *Answer) AsComment() (c api.Comment) {
	a.T.Helper()
	a.Want(http.StatusCreated, "").Decode(&c)
	return c
}
