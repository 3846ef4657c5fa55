module results

go 1.24
