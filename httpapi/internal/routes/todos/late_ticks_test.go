package todos

import (
	"fmt"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// weeklyBins returns a node whose list home has the weekly to-do Bins, with the subtask Paper. Both are at the returned rev.
func weeklyBins(t *testing.T) (w *apitest.World, rev uint64) {
	w = apitest.NewWorld(t)
	w.Do("POST", "/v1/batch", `{"commands":[
		{"op":"add","list":"home","title":"Bins","date":"2099-01-05","repeat":"FREQ=WEEKLY"},
		{"op":"add","list":"home","title":"Paper","parent_of":0}]}`).Want(200, "")
	return w, w.Do("GET", "/v1/lists/home/entries/1", "").Entry(200).Rev
}

// tickAsSeen sends a tick of a to-do that was seen at a rev, and returns the to-do afterwards.
func tickAsSeen(w *apitest.World, list string, id, seenRev uint64) api.Entry {
	tick := fmt.Sprintf(`{"commands":[{"op":"patch","list":%q,"id":%d,"done":true,"seen_rev":%d}]}`, list, id, seenRev)
	w.Do("POST", "/v1/batch", tick).Want(200, "")
	return w.Do("GET", fmt.Sprintf("/v1/lists/%s/entries/%d", list, id), "").Entry(200)
}

const moveBins = `{"commands":[{"op":"move","list":"home","id":1,"to":"flat"}]}`

func TestLateTickCountsOnceAfterAMove(t *testing.T) {
	t.Parallel()
	w, seenRev := weeklyBins(t)
	tickAsSeen(w, "home", 1, seenRev)
	w.Do("POST", "/v1/batch", moveBins).Want(200, "")
	if bins := tickAsSeen(w, "flat", 1, seenRev); bins.Date != "2099-01-12" {
		t.Errorf("two ticks of one occurrence gave the date %s, want 2099-01-12", bins.Date)
	}
}

func TestLateTickFollowsAMove(t *testing.T) {
	t.Parallel()
	w, seenRev := weeklyBins(t)
	w.Do("POST", "/v1/batch", moveBins).Want(200, "")
	if bins := tickAsSeen(w, "flat", 1, seenRev); bins.Date != "2099-01-12" {
		t.Errorf("the only tick gave the date %s, want 2099-01-12", bins.Date)
	}
}

func TestLateTickSparesNextWeeksSubtask(t *testing.T) {
	t.Parallel()
	w, seenRev := weeklyBins(t)
	tickAsSeen(w, "home", 1, seenRev)
	paper := tickAsSeen(w, "home", 2, seenRev)
	if paper.Done {
		t.Fatal("a tick of last week's subtask completed this week's")
	}

	var history api.History
	w.Do("GET", "/v1/lists/home/entries/2/history", "").Want(200, "").Decode(&history)
	if len(history.Changes) != 1 {
		t.Errorf("the subtask's history is %+v, want only its creation", history.Changes)
	}
	if !tickAsSeen(w, "home", 2, paper.Rev).Done {
		t.Error("a tick of this week's subtask did not count")
	}
}

// The new revs of a subtask do not keep anybody from undoing its creation.
func TestUndoPassesOccurrencesOfASubtask(t *testing.T) {
	t.Parallel()
	w, addedRev := weeklyBins(t)
	tickRev := tickAsSeen(w, "home", 1, addedRev).Rev
	for _, rev := range []uint64{tickRev, addedRev} {
		w.Do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, rev)).Want(200, "")
	}
	w.Do("GET", "/v1/lists/home/entries/2", "").Want(404, "")
}

// After an image was restored, the to-do that the user saw is lost, and another one may have its id. A rev from before an
// ordinary restart still counts.
func TestTickOfALostRevIsRefused(t *testing.T) {
	t.Parallel()
	w, keptRev := weeklyBins(t)
	w.Node.SkipRevs()
	w.Do("PATCH", "/v1/lists/home/entries/2", `{"title":"Glass"}`).Want(200, "")

	lostRev := keptRev + 1
	tick := fmt.Sprintf(`{"commands":[{"op":"patch","list":"home","id":2,"done":true,"seen_rev":%d}]}`, lostRev)
	w.Do("POST", "/v1/batch", tick).Problem(api.CodeGone, "not_applied", "the cluster has lost that change")
	if !tickAsSeen(w, "home", 2, keptRev).Done {
		t.Error("a tick from before the restart did not count")
	}
}
