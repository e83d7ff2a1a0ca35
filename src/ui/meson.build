# SPDX-License-Identifier: Apache-2.0
if not get_option('ui')
  ui_assets = files('no_assets.c')
  subdir_done()
endif

# Our modules go into the binary as they are. Debian has the libraries in pieces for Node.js, so each
# file of vendor/ is replaced by one that holds what it names.
ui_files = files(
  'index.html', 'icon.svg', 'style.css',
  'api.js', 'app.js', 'diff.js', 'format.js', 'health.js', 'live.js', 'logs.js', 'routes.js', 'table.js', 'terminal.js',
  'usage.js', 'widgets.js',
  'pages/allocation.js', 'pages/deployments.js', 'pages/editor.js', 'pages/evaluations.js', 'pages/files.js',
  'pages/job.js', 'pages/jobs.js', 'pages/lists.js', 'pages/nodes.js', 'pages/sign_in.js', 'pages/variables.js',
)
esbuild = find_program('esbuild', required: false)
if not esbuild.found()
  error('The web interface needs esbuild: run dist/deps build, or configure with -Dui=false.')
endif
node_path = '/usr/share/nodejs'
# Debian 12 has xterm 3, and Debian 13 has xterm 5.
xterm = import('fs').exists(node_path / 'xterm/lib/xterm.css') ? 'xterm3' : 'xterm'
foreach name, source : {
  'd3.js': 'd3.js',
  'preact.js': 'preact.js',
  'xterm.js': xterm + '.js',
  'xterm.css': xterm + '.css',
}
  ui_files += custom_target(
    input: 'vendor' / source,
    output: 'vendor-' + name,
    command: [esbuild, '@INPUT@', '--bundle', '--minify', '--format=esm', '--log-level=error', '--outfile=@OUTPUT@'],
    env: {'NODE_PATH': node_path},
  )
endforeach
ui_assets = custom_target(input: ui_files, output: 'assets.c', command: [files('embed'), '@INPUT@'], capture: true)
