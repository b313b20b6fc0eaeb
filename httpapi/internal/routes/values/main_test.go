package values_test

import (
	"testing"

	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/routes"
)

func TestMain(m *testing.M) { apitest.Main(m, routes.Site) }
