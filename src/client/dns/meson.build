# SPDX-License-Identifier: Apache-2.0
client_sources += files('connection.c', 'feed.c')
