package accounts

import (
	"cmp"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/web"
	"todod/server"
	"todod/server/calendar/due"
)

// listsPerStep limits the lists that one command moves to another zone, so that other writes need not wait long.
const listsPerStep = 100

// zoneMove takes a person's private lists to their new time zone. The same request again finishes a move that was interrupted.
type zoneMove struct {
	from, to string // the person's zones; "" for none
	isFirst  bool   // a program sets the zone without asking
	moved    int    // lists so far
}

// planZoneMove validates the time zone of a patch. It returns nil if the patch leaves the person's zone alone.
func planZoneMove(req *web.Request, in *api.PreferencesPatch) (*zoneMove, error) {
	zone := cmp.Or(in.TZ, in.FirstTZ)
	if zone == nil {
		return nil, nil
	}
	if in.TZ != nil && in.FirstTZ != nil {
		return nil, &todo.Invalid{Field: "first_tz", Reason: "must not be given with tz"}
	}
	move := &zoneMove{to: *zone, isFirst: in.FirstTZ != nil}
	removesZone := !move.isFirst && move.to == ""
	if _, err := due.Zone(move.to); err != nil && !removesZone {
		if move.isFirst {
			return nil, &todo.Invalid{Field: "first_tz", Reason: "must be a time zone like Europe/Berlin"}
		}
		return nil, err
	}

	view, err := req.Latest()
	if err != nil {
		return nil, err
	}
	defer view.Close()
	move.from = view.Preference(fsm.TimeZone)
	if move.isFirst && (move.from != "" || todo.IsUTC(move.to)) {
		return nil, nil
	}
	return move, nil
}

// run moves the lists in steps, after the preference has been stored.
func (m *zoneMove) run(req *web.Request) error {
	if m.to == "" {
		return nil
	}
	for after := ""; ; {
		step, err := m.commitStep(req, after)
		if err != nil {
			return err
		}
		m.moved += step.moved
		if step.last == "" {
			return nil
		}
		after = step.last
	}
}

// moveStep is the part of a zoneMove for one page of lists.
type moveStep struct {
	ops   []todo.Op
	moved int
	last  string // the last list of the page; "" if no page follows
}

// commitStep moves the page of lists that follows the name after. It reads the page again if a list was deleted meanwhile.
func (m *zoneMove) commitStep(req *web.Request, after string) (step moveStep, err error) {
	ctx, cancel := req.TimeoutContext()
	defer cancel()
	res, err := server.WritePlanned(ctx, req.Server.Node, server.Planner{
		Level:     server.Linearizable,
		Principal: req.Principal,
		Work: func(view *server.Reading) (todo.Command, server.WriteOptions, error) {
			step = m.planStep(view, after)
			return todo.Command{Ops: step.ops, Batch: true}, server.WriteOptions{Principal: req.Principal}, nil
		},
		Again: func(res *fsm.Result) bool { return res.Code == todo.NoList },
	})
	if err == nil && res.Code != todo.OK {
		err = problem.Refused(&res, false)
	}
	return step, err
}

func (m *zoneMove) planStep(view *server.Reading, after string) (step moveStep) {
	lists, more := view.Lists("", after, listsPerStep)
	if more {
		step.last = lists[len(lists)-1].Name
	}

	notChosen := &todo.ListFields{Set: todo.ListTZ, Set2: todo.ListTZChosen, ListMore: todo.ListMore{TZ: m.to}}
	for _, l := range lists {
		props := l.More.Get()
		isElsewhere := todo.ZoneForTime(m.to, cmp.Or(props.TZ, m.from)) != ""
		if !isElsewhere || !view.FollowsCaller(l.Name) || m.isFirst && props.HasZone() {
			continue
		}
		step.moved++
		// A list that stores no zone has moved with the preference. After a choice, its change tells the other devices.
		if props.TZ != "" || !m.isFirst {
			step.ops = append(step.ops, todo.Op{Kind: todo.PatchList, List: l.Name, ListFields: notChosen})
		}
	}
	return step
}
