# The output of tasks goes to the journal as well as to their log files.
client {
  journal {
    enabled = true
  }
}
