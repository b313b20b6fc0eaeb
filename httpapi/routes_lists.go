package httpapi

import (
	"encoding/json"
	"net/http"

	"todod/httpapi/api"
)

// trashRoutes are about deleted entries, history and undo.
var trashRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/trash", getTrash, pageParams, about{
		id: "listTrash", who: reader, does: "Read a page of the deleted entries of a list",
		more: "Entries stay for 30 days, unless the cluster has another setting, and at most 100,000 of each list. The oldest are deleted first.",
		how:  reads, gives: api.Trash{List: "bob", Trash: []api.Trashed{{Entry: dentist, Deleted: then, DeletedRev: 43}}},
	}},
	{http.MethodGet, "/v1/trash", getAllTrash, pageParams, about{
		id: "allTrash", who: lists, does: "Read a page of the deleted entries of all lists, newest first", more: "Deleted lists are in `/v1/lists?deleted=true`.",
		how: reads, gives: api.FoundTrash{Trash: []api.Trashed{{Entry: dentist, Deleted: then, DeletedRev: 43}}},
	}},
	{http.MethodPost, "/v1/lists/{list}/trash/{id}/restore", restoreEntry, nil, about{
		id: "restoreEntry", who: writer, does: "Restore an entry from the trash",
		more: "It keeps its id, and its subtasks come back with it. If its parent is gone, it moves to the top level. Send no body.",
		how:  writes | tagged, gives: dentist, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodDelete, "/v1/lists/{list}/trash/{id}", purgeTrashed, nil, about{
		id: "purgeTrashed", who: writer, does: "Delete an entry from the trash permanently", more: "Its subtasks and its history are deleted too.",
		how: writes | matches, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodGet, "/v1/lists/{list}/entries/{id}/history", getHistory, pageParams, about{
		id: "entryHistory", who: reader, does: "Read a page of the changes of an entry, newest first",
		more: "Changes are kept for 90 days, at most 1,000 of each entry and 128 MiB in all. Deleted entries in the trash have a history too.",
		how:  reads, gives: api.History{List: "bob", ID: 1, Changes: []api.EntryChange{{Rev: 43, Time: then, Op: "patch", Fields: map[string]api.FieldChange{"done": {From: json.RawMessage("false"), To: json.RawMessage("true")}}}}},
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/undo", postUndo, nil, about{
		id: "undo", who: writer, does: "Undo what a revision changed",
		more: "An entry stays as it is if it was deleted since, or if the same fields were changed again. The results name it with the op `keep`. The rest is undone, all at once. 409 means that everything stays, 410 that the change is too old. A renamed list keeps its new name. An undo can itself be undone.",
		how:  writes, body: api.Undo{Rev: 42}, gives: api.BatchResult{Rev: 43, Results: []api.BatchChange{{Op: "delete", List: "bob", ID: 1}}},
		fails: []api.Code{api.CodeNotFound, api.CodeGone},
	}},
}

var preferenceRoutes = []route{
	{http.MethodGet, "/v1/preferences", getPreferences, readParams, about{
		id: "getPreferences", who: person, does: "Read what you have set for all your devices", how: reads, gives: preferences,
	}},
	{http.MethodPatch, "/v1/preferences", accept(patchPreferences), nil, about{
		id: "patchPreferences", who: allLists, does: "Change what you have set for all your devices", more: "A field that you give replaces the whole old one. Fields that you leave out stay as they are.",
		how: forwarded, body: patch{"PreferencesPatch", api.PreferencesPatch{}, map[string]any{"lists": []string{"bob", "eve"}}}, gives: preferences, fails: []api.Code{api.CodeVersion},
	}},
}

var preferences = api.Preferences{Lists: []string{"bob", "eve"}, Filters: []api.NamedFilter{{Name: "Calls", Filter: "!done & #call"}}}

var pageParams = []string{"limit", "cursor", "consistency"}

var listRoutes = []route{
	{http.MethodGet, "/v1/lists", getLists, listsParams, about{
		id: "listLists", who: lists, does: "Read a page of all lists, ordered by name",
		more: "The ETag changes with every change of any list.\n\nWith deleted you get the lists in the trash, which can be restored.\n\nThe prefix `OWNER/` selects the lists of one person. Only with it do admins get the lists that they inherit from a removed person.",
		how:  reads | tagged, gives: api.Lists{Lists: []api.List{bobs}},
	}},
	{http.MethodPost, "/v1/lists", postList, nil, about{
		id: "addList", who: lists, does: "Create an empty list", more: "That is not necessary: adding an entry creates the list too. The name is required.",
		how: writes | tagged | located, body: patch{"ListPatch", api.ListPatch{}, map[string]any{"name": "bob", "colour": "#3366cc"}}, gives: bobs, status: http.StatusCreated,
	}},
	{http.MethodGet, "/v1/lists/{list}", getList, readParams, about{
		id: "getList", who: reader, does: "Read the properties of a list", how: reads | tagged, gives: bobs, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPatch, "/v1/lists/{list}", patchList, nil, about{
		id: "patchList", who: writer, does: "Change the properties of a list, including its name",
		more: "A renamed list keeps its entries with their ids, its trash and its history. Cursors and event ids stay valid under the new name.\n\nA name that another list has or had is refused with 409. The old name becomes free for a new list, or for this one to return to.",
		how:  writes | tagged, body: patch{"ListPatch", api.ListPatch{}, map[string]any{"title": "Bob's", "colour": "#3366cc"}}, gives: bobs,
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodDelete, "/v1/lists/{list}", deleteList, dropParams, about{
		id: "deleteList", who: owner, does: "Delete a list with all its entries",
		more: "It stays in the trash as long as deleted entries do. A new list of the same name does not use the old ids again.\n\nWith purge the list is deleted permanently. If no list has the name, that deletes the one in the trash that had it last.",
		how:  writes | matches, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPost, "/v1/lists/{list}/restore", restoreList, asParams, about{
		id: "restoreList", who: owner, does: "Restore a deleted list",
		more: "It comes back with its entries, their ids, its trash, its history and its settings. If several lists had the name, the one that was deleted last comes back. 409 means that another list has the name: give a new one with `as`. Send no body.",
		how:  writes | tagged, gives: bobs, fails: []api.Code{api.CodeNotFound},
	}},
}
