package browser_test

import "testing"

func TestImportOffersEncodings(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/settings/import")
	b.size(390, 844, "light")
	b.waitText(".import", "Choose a file")

	// Excel's file costs one more tap.
	b.chooseFile("plan.csv", "ID;Aufgabe\n7;Karte \x84Gru\xdf\x93 schreiben\n8;M\xfcll\n")
	b.waitText(".import", "line 2")
	b.saveScreenshot("question")
	b.clickOn(query(`.import [role="alert"] button`))
	b.waitText(".read", "Karte „Gruß“ schreiben")
	b.wait(query(`[name="encoding"]`) + `.value === "windows-1252"`)
	b.saveScreenshot("preview")
	b.wait(query(`.mapping select`) + `.offsetWidth > 150`) // the name of a field must be readable on a phone
	b.pick(`.mapping [aria-label="ID"]`, "uid")
	b.press("Import 2 to-dos")
	waitFor(t, "7|8", func() string { return stored(t, node, "plan", "uid") })
	b.waitText(".import", "Imported")

	b.dropFile("bread.csv", "Task\n\xd5\xeb\xe5\xe1\n")
	b.pick(`[name="encoding"]`, "windows-1251")
	b.waitText(".read", "Хлеб")
}
