package app

import "iter"

// Collect returns the rows of all pages. Without an error the slice is never nil, so that it is [] in JSON.
func Collect[T any](rows iter.Seq2[T, error]) ([]T, error) {
	all := []T{}
	for row, err := range rows {
		if err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, nil
}
