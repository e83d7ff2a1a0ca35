// SPDX-License-Identifier: Apache-2.0

module csi-test-plugin

go 1.19

require (
	github.com/container-storage-interface/spec v1.11.0
	golang.org/x/sys v0.21.0
	google.golang.org/genproto/googleapis/rpc v0.0.0-20240318140521-94a12d6c2237
	google.golang.org/grpc v1.64.1
	google.golang.org/protobuf v1.33.0
)

require (
	golang.org/x/net v0.26.0 // indirect
	golang.org/x/text v0.16.0 // indirect
)
