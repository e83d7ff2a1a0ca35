# SPDX-License-Identifier: Apache-2.0
if not get_option('ui')
  ui_assets = files('no_assets.c')
  subdir_done()
endif

# Our modules go into the binary as they are. A release tarball has the libraries bundled already.
ui_files = files(
  'index.html', 'icon.svg', 'style.css',
  'api.js', 'app.js', 'diff.js', 'format.js', 'health.js', 'live.js', 'logs.js', 'routes.js', 'table.js', 'terminal.js',
  'usage.js', 'widgets.js',
  'pages/allocation.js', 'pages/deployments.js', 'pages/editor.js', 'pages/evaluations.js', 'pages/files.js',
  'pages/job.js', 'pages/jobs.js', 'pages/lists.js', 'pages/nodes.js', 'pages/sign_in.js', 'pages/variables.js',
)
fs = import('fs')
bundles = ['vendor-d3.js', 'vendor-preact.js', 'vendor-xterm.js', 'vendor-xterm.css']
if fs.exists(bundles[0])
  ui_files += files(bundles)
elif find_program('esbuild', required: false).found() and fs.exists('/usr/share/nodejs/preact')
  ui_files += custom_target(
    output: bundles,
    command: [files('bundle'), '@OUTDIR@'],
    depend_files: [
      'vendor/d3.js', 'vendor/preact.js', 'vendor/xterm.js', 'vendor/xterm.css', 'vendor/xterm3.js', 'vendor/xterm3.css',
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
