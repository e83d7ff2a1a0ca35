# Configuration of this machine's nomad agent: server and client in one. All files of this directory
# are read, in the order of their names. The settings: nomad.hcl(5). Check: nomad config validate
# /etc/nomad.d

data_dir = "/var/lib/nomad"

# Commands and API on this machine only: a port on loopback, and a socket for root and the members
# of the group "nomad". Who may change things by either may run programs as root: see
# local_operators.hcl.
bind_addr = "127.0.0.1"
addresses {
  http              = "127.0.0.1 unix:///run/nomad/http.sock"
  http_socket_mode  = "0660"
  http_socket_group = "nomad"
}

server {
  enabled = true
}

client {
  enabled = true
}

# Programs without isolation, as root unless a job names a user. `exec` isolates them.
plugin "raw_exec" {
  config {
    enabled = false
  }
}
