# Each namespace has its own Unix user for tasks of exec, java and qemu. Without this setting, the
# tasks of all namespaces share one.
client {
  users {
    per_namespace = true
  }
}
