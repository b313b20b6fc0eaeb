module todod

go 1.27.0
