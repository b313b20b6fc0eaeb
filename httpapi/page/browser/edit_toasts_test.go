package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// waitToast waits for the whole text of the toast. French has no-break spaces, which it reads as plain ones.
func (b *tab) waitToast(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return strings.Join(strings.Fields(b.eval(`document.querySelector(".toasts .toast span").textContent`)), " ")
	})
}

// Each toast names its action, and the toast of the undo quotes it.
func TestToastsAreSentences(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Milk"}, {"title": "Tea"}})
	b := open(t, node, "/docs").asPhone()
	for _, l := range []struct{ code, undid, done, deleted, moved, postponed, added, ranked string }{
		{"en-GB", "Undid “%s”", "Done: Milk", "Deleted: Milk", "Moved: Milk", "Milk: now due tomorrow", "Added: Jam", "Priority changed: Milk"},
		{"de", "„%s“ rückgängig gemacht", "Erledigt: Milk", "Gelöscht: Milk", "Verschoben: Milk", "Milk: auf morgen gelegt", "Hinzugefügt: Jam", "Priorität geändert: Milk"},
		{"fr", "« %s » a été annulé", "Faite : Milk", "Supprimée : Milk", "Déplacement : Milk", "Milk : à faire demain", "Ajoutée : Jam", "Priorité modifiée : Milk"},
		{"es", "Se deshizo «%s»", "Hecha: Milk", "Eliminada: Milk", "Cambio de lugar: Milk", "Nueva fecha de Milk: mañana", "Añadida: Jam", "Se cambió la prioridad: Milk"},
	} {
		b.setLanguage(l.code)
		b.visit("/list/home")
		b.wait(`document.documentElement.lang === "` + l.code[:2] + `"`)
		undo := func(action string) {
			t.Helper()
			b.waitQueue(0)
			b.undoByKeys()
			b.waitToast(fmt.Sprintf(l.undid, action))
			b.waitQueue(0)
			b.waitRows("Milk", "Tea")
		}
		for _, action := range [][2]string{{"J", l.moved}, {kb.Delete, l.deleted}, {"t", l.postponed}, {" ", l.done}} {
			b.keyOn("Milk", action[0])
			if action[0] == "t" {
				b.click(".when-common button:nth-child(2)") // tomorrow
				b.wait(noSheetJS)
			}
			b.waitToast(action[1])
			undo(action[1])
		}
		b.addLine("Jam")
		waitStored(t, node, "home", "title", "Milk|Tea|Jam")
		undo(l.added)
		b.keyOn("Milk", "1")
		waitStored(t, node, "home", "priority", "1|<nil>")
		undo(l.ranked)
	}

	// A change that waited is not announced again when it is stored.
	b.setOffline(true)
	b.keyOn("Milk", kb.Delete)
	b.waitToast("Eliminada: Milk")
	b.keyOn("Tea", "]")
	const later = "No hay ninguna tarea encima"
	b.waitToast(later)
	b.setOffline(false)
	waitStored(t, node, "home", "title", "Tea")
	b.waitQueue(0)
	b.waitToast(later)
}
