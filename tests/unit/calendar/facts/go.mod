module facts

go 1.22

require github.com/hashicorp/cronexpr v1.1.3
