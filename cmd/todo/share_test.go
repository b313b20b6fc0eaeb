package main

import "testing"

func TestShareAsksBeforeItCreatesAList(t *testing.T) {
	ann := newHousehold(t, "add shopping milk")
	eve := ann.invite("ann", "eve")
	ann.want("share shopping eve", nil, 0, "eve can see and change shopping", "!created")
	ann.want("share shoping eve", []string{"n"}, 1, "There is no list shoping yet. Create it?")
	ann.want("share shoping eve --end", nil, 3)
	ann.want("share garden eve --read-only", []string{"y"}, 0, "created the list garden", "eve can see garden")
	ann.want("share trip eve --yes", nil, 0, "created the list trip")
	ann.want("share party nobody --yes", nil, 3, "!created")

	eve.want("share shopping ann", []string{""}, 1, "You can use the shared ann/shopping")
	eve.want("add -l shopping butter", nil, 0, "ann/shopping")

	stdout, stderr, code := eve.streams("share shopping ann")
	const remark = "created the list shopping\nit is your own list, and not the shared ann/shopping\n"
	if code != 0 || stdout != "ann can see and change shopping\n" || stderr != remark {
		t.Errorf("a script got %d, %q, %q", code, stdout, stderr)
	}
}
