module facts

go 1.27

require github.com/hashicorp/cronexpr v1.1.3
