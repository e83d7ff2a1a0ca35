# SPDX-License-Identifier: Apache-2.0
# Our modules go into the binary as they are. Debian has the libraries in pieces for Node.js, so each
# file of vendor/ is replaced by one that holds what it names.
ui_files = files(
  'index.html', 'icon.svg', 'style.css',
  'api.js', 'app.js', 'diff.js', 'format.js', 'health.js', 'live.js', 'logs.js', 'routes.js', 'table.js', 'terminal.js',
  'usage.js', 'widgets.js',
  'pages/allocation.js', 'pages/deployments.js', 'pages/editor.js', 'pages/evaluations.js', 'pages/files.js',
  'pages/job.js', 'pages/jobs.js', 'pages/lists.js', 'pages/nodes.js', 'pages/sign_in.js', 'pages/variables.js',
)
esbuild = find_program('esbuild')
foreach name : ['d3.js', 'preact.js', 'xterm.js', 'xterm.css']
  ui_files += custom_target(
    input: 'vendor' / name,
    output: 'vendor-' + name,
    command: [esbuild, '@INPUT@', '--bundle', '--minify', '--format=esm', '--log-level=error', '--outfile=@OUTPUT@'],
    env: {'NODE_PATH': '/usr/share/nodejs'},
  )
endforeach
ui_assets = custom_target(input: ui_files, output: 'assets.c', command: [files('embed'), '@INPUT@'], capture: true)
