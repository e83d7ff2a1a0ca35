# SPDX-License-Identifier: Apache-2.0
if not get_option('ui')
  ui_assets = files('no_assets.c')
  subdir_done()
endif

# Our modules go into the binary as they are. A release tarball has the libraries bundled already.
ui_files = files(
  'index.html', 'icon.svg',
  'styles/controls.css', 'styles/data.css', 'styles/diagnosis.css', 'styles/editor.css', 'styles/layout.css',
  'styles/theme.css',
  'allocs.js', 'api.js', 'app.js', 'capacity.js', 'code_editor.js', 'csi.js',
  'diagnosis.js', 'diagnosis_panel.js', 'dialog.js',
  'diff.js', 'format.js', 'forms.js', 'live.js', 'loader.js', 'logs.js', 'lookup.js', 'moves.js', 'namespaces.js', 'routes.js', 'search.js',
  'table.js', 'terminal.js', 'unsaved.js', 'usage.js', 'widgets.js',
  'pages/acl.js', 'pages/acl_policies.js', 'pages/acl_roles.js', 'pages/acl_tokens.js', 'pages/allocation.js',
  'pages/checks.js', 'pages/csi_details.js', 'pages/deployments.js', 'pages/editor.js', 'pages/evaluations.js', 'pages/files.js',
  'pages/job.js', 'pages/job_actions.js', 'pages/job_overview.js', 'pages/job_versions.js', 'pages/jobs.js',
  'pages/node.js', 'pages/nodes.js', 'pages/overview.js', 'pages/servers.js', 'pages/services.js', 'pages/sign_in.js',
  'pages/variables.js', 'pages/volumes.js',
)
fs = import('fs')
bundles = [
  'vendor-d3.js', 'vendor-preact.js', 'vendor-xterm.js', 'vendor-xterm.css',
  'vendor-codemirror.js', 'vendor-codemirror.css',
]
have_libraries = fs.exists('/usr/share/nodejs/preact') and fs.exists('/usr/share/nodejs/codemirror')
if fs.exists(bundles[0])
  ui_files += files(bundles)
elif find_program('esbuild', required: false).found() and have_libraries
  ui_files += custom_target(
    output: bundles,
    command: [files('bundle'), '@OUTDIR@'],
    depend_files: [
      'vendor/d3.js', 'vendor/preact.js', 'vendor/xterm.js', 'vendor/xterm.css', 'vendor/xterm3.js', 'vendor/xterm3.css',
      'vendor/codemirror.js', 'vendor/codemirror.css',
    ],
  )
  meson.add_dist_script('bundle')
else
  error(
    'The web interface needs esbuild and JavaScript packages from Debian:',
    'run dist/deps build, use a release tarball, or configure with -Dui=false.',
  )
endif
ui_assets = custom_target(input: ui_files, output: 'assets.c', command: [files('embed'), '@INPUT@'], capture: true)
