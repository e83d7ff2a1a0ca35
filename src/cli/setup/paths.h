// SPDX-License-Identifier: Apache-2.0
/* The files that `nomad setup` writes. docs/setup.md describes them. */
#pragma once

#define SETUP_DIR "/etc/nomad.d"
#define SETUP_CONFIG SETUP_DIR "/setup.hcl"
/* This file exists only while `nomad setup server` runs. Its name sorts last. */
#define SETUP_STAGING_CONFIG SETUP_DIR "/zzz-setup-in-progress.hcl"
#define SETUP_TLS_DIR SETUP_DIR "/tls"
#define SETUP_CA SETUP_TLS_DIR "/ca.pem"
#define SETUP_CERTIFICATE SETUP_TLS_DIR "/agent.pem"
#define SETUP_KEY SETUP_TLS_DIR "/agent-key.pem"
#define SETUP_CREDENTIALS_DIR SETUP_DIR "/credentials"
#define SETUP_MANAGEMENT_TOKEN SETUP_CREDENTIALS_DIR "/management.token"
#define SETUP_RECOVERY_KEY SETUP_CREDENTIALS_DIR "/recovery.key"
#define SETUP_SOCKET "/run/nomad/http.sock"
#define SETUP_SOCKET_URL "unix://" SETUP_SOCKET
