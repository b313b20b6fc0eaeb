// Package generated is a placeholder. The generated client is added by a build overlay and is not committed.
package generated

import (
	_ "github.com/oapi-codegen/runtime" // what a generated client needs
	_ "github.com/oapi-codegen/runtime/types"
)
