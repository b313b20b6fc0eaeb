package format

// asana reads the CSV of an Asana project. Only "Completed At" says that a task is done: a column Status is a custom field. A subtask
// names its parent by the title.
var asana = reader{"Asana", []string{"taskid name completedat", "name sectioncolumn completedat"}, func(in *input) error {
	return in.table.read(usual("title", "name"), usual("completed", "completedat"), usual("done", ""), usual("status", ""), usual("percent", ""))
}}
