<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<service>
  <short>Nomad tasks</short>
  <description>The default range of the dynamic ports that Nomad assigns to tasks.</description>
  <port protocol="tcp" port="20000-32000"/>
  <port protocol="udp" port="20000-32000"/>
</service>
