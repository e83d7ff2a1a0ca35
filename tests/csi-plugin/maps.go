// SPDX-License-Identifier: Apache-2.0

package main

func containsAll(whole, part map[string]string) bool {
	for key, value := range part {
		if other, found := whole[key]; !found || other != value {
			return false
		}
	}
	return true
}
