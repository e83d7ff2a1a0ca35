<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<service>
  <short>Nomad agent</short>
  <description>The HTTP API and web UI (4646), RPC (4647) and gossip between servers (4648).</description>
  <port protocol="tcp" port="4646"/>
  <port protocol="tcp" port="4647"/>
  <port protocol="tcp" port="4648"/>
  <port protocol="udp" port="4648"/>
</service>
