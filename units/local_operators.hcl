# While there is no access control, only root and the members of this group change things through the
# agent of this machine. Other users and tasks may look. Without the line everybody here may run
# programs as root.
local_operators = "nomad"
