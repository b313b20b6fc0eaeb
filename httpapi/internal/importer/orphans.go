package importer

import (
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// adoptOrphans sets parents that came later in the file than their subtasks.
func (im *Importer) adoptOrphans() error {
	for len(im.orphans) > 0 {
		n := min(len(im.orphans), todo.MaxBatch)
		part := im.orphans[:n]
		if err := im.adoptPart(part); err != nil {
			return err
		}
		im.orphans = im.orphans[n:]
	}
	return nil
}

const (
	noParent   = "its parent is neither in the file nor in the list: it was left without one"
	keptParent = "its parent is neither in the file nor in the list: it keeps the parent that it had"
	goneParent = "its parent was not imported: it was left without one"
)

// adoptPart sets the parents of a batch of subtasks that came before their parents in the file. If the list refuses one,
// it tries again without that subtask.
func (im *Importer) adoptPart(part []orphan) error {
	for {
		var orphanOfOp []int
		res, err := im.writePlanned(func(r *server.Reading) (ops []todo.Op) {
			ops, orphanOfOp = im.planParents(r, part)
			return ops
		}, todo.Outdated)
		if err != nil {
			return err
		}

		switch res.Code {
		case todo.OK:
			im.report.recordRev(&res)
			for i := range part {
				im.report.add(part[i].line)
			}
			return nil
		case todo.TooMany, todo.TooLarge:
			return problem.InHalves(part, &res, im.adoptPart)
		case todo.Outdated, todo.NoEntry, todo.NoParent, todo.Cycle, todo.TooDeep, todo.TooManyDescendants, todo.Moved,
			todo.OnlyValues, todo.HasLifetime:
			o := &part[orphanOfOp[res.At]]
			// Without these references to its parent, the next plan skips the subtask.
			o.item.parentHash, o.item.parentFileID = 0, 0
			o.line.Remarks = append(o.line.Remarks, "it was left without its parent: "+problem.Refusal(res.Code).Detail)
		default:
			return problem.Refused(&res, false)
		}
	}
}

// planParents returns the patches that give orphans their parents, and the index in part for each patch. An orphan whose
// parent was not imported gets a remark instead.
func (im *Importer) planParents(r *server.Reading, part []orphan) (ops []todo.Op, orphanOfOp []int) {
	for i := range part {
		o := &part[i]
		// The whole file has been read, so the parent's ID in the file now leads to the hash of its UID.
		if o.item.parentHash == 0 && o.item.parentFileID != 0 {
			o.item.parentHash = im.ids[o.item.parentFileID]
		}

		parent := im.known[o.item.parentHash]
		// The parent's line number is 0 if the file lacks it, and negative if it was refused.
		parentUnknown, parentRefused := parent.line == 0, parent.line < 0
		old, exists := r.Entry(o.item.list, o.line.ID)
		switch {
		case o.item.parentHash == 0 && o.item.parentFileID == 0: // an earlier attempt has given up on its parent
			continue
		case !exists && !im.cfg.DryRun: // deleted by somebody else
			continue
		case parentUnknown && old.More.Get().Parent != 0:
			o.line.Remarks = append(o.line.Remarks, keptParent)
			o.item.parentHash, o.item.parentFileID = 0, 0
			continue
		case parentUnknown || parentRefused:
			remark := noParent
			if parentRefused {
				remark = goneParent
			}
			o.line.Remarks = append(o.line.Remarks, remark)
			o.item.parentHash, o.item.parentFileID = 0, 0
			continue
		case !exists: // new in a dry run
			continue
		case parent.id != 0 && old.More.Get().Parent == parent.id:
			continue
		}

		if o.line.Did == api.DidLeave {
			o.line.Did = api.DidChange
		}
		op := todo.Op{
			Kind:   todo.Patch,
			List:   o.item.list,
			ID:     old.ID,
			At:     old.Rev,
			Fields: todo.Fields{Set: todo.FieldParent, More: &todo.More{Parent: parent.id}},
		}
		// Add the parent to the stored hashes, by which the next import tells what the file has changed.
		if old.More.Get().Imported != "" {
			o.item.storeHashes(&op.Fields, &old, hashes{parentLetter: hashOf(o.item.origin.Parent)})
		}
		ops = append(ops, op)
		orphanOfOp = append(orphanOfOp, i)
	}
	return ops, orphanOfOp
}
