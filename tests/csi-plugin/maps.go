// SPDX-License-Identifier: Apache-2.0

// This file has the functions for maps that the standard library of Go 1.19 lacks.

package main

import (
	"sort"
)

func sortedKeys[K ~string | ~int32, V any](m map[K]V) []K {
	var keys []K
	for key := range m {
		keys = append(keys, key)
	}
	sort.Slice(keys, func(i, j int) bool { return keys[i] < keys[j] })
	return keys
}

func containsAll(whole, part map[string]string) bool {
	for key, value := range part {
		if other, found := whole[key]; !found || other != value {
			return false
		}
	}
	return true
}

func equalMaps(a, b map[string]string) bool {
	return len(a) == len(b) && containsAll(a, b)
}
