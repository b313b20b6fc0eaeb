package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// newsCommand returns 'todo news', which prints the assignments and comments that concern the user.
func (a *app) newsCommand() *cobra.Command {
	var opt api.ReadOptions
	var markSeen bool
	cmd := &cobra.Command{
		Use: "news", Short: "show what others assigned to you and their comments, newest first",
		Long: "Shows the open to-dos that somebody else gave you in the last 30 days, in all lists, and the comments that concern you.\n" +
			"A * marks what you have not seen.",
		Example: "  todo news\n  todo news --seen",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}

	cmd.Flags().BoolVar(&markSeen, "seen", false, "then mark them as seen, also in the web page")
	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		if err := cli.NeedVersion(ctx, c, cli.NewsVersion, cli.Feature{Name: "'todo news'", Instead: "use 'todo mine'"}); err != nil {
			return err
		}

		news, _, err := c.News(ctx, opt)
		if err != nil {
			return err
		}

		table := printable[api.NewsItem]{
			jsonValue: news,
			rows:      news.News,
			header:    []string{"new", "when", "by", "what", "list", "id", "title", "comment"},
			ifEmpty:   "no news",
			pager:     a.page,
			cells: func(x api.NewsItem) []string {
				mark := "-"
				if x.New {
					mark = "*"
				}
				return []string{mark, a.formatTime(x.At), x.By, x.What, x.List, formatID(x.ID), x.Title, cmp.Or(x.Text, "-")}
			},
		}
		newestUnseen := slices.IndexFunc(news.News, func(x api.NewsItem) bool { return x.New })
		if err := table.print(cmd, a.Output); err != nil || !markSeen || newestUnseen < 0 {
			return err
		}
		return c.SetNewsSeen(ctx, news.News[newestUnseen].At)
	})
}
