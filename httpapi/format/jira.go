package format

// jira reads the CSV of a search in Jira. It repeats a heading for each label and comment.
var jira = reader{"Jira", []string{"summary issuekey", "summary issuetype"}, func(in *input) error {
	return in.table.read(usual("title", "summary"), usual("id", "issueid"))
}}
