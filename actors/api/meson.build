chart_js = '/usr/share/javascript/chart.js/chart.min.js'  # Debian: libjs-chart.js
docs_url = get_option('docs_url')
assert((docs_url.startswith('http://') or docs_url.startswith('https://')) and
       not docs_url.contains('"') and not docs_url.contains('\\'),
       'the option docs_url must be an address that begins with http:// or https://')
site_js = configure_file(input: 'page/site.js.in', output: 'site.js',
  configuration: {'DOCS_URL': docs_url.endswith('/') ? docs_url : docs_url + '/'})
page_files = custom_target('page_files', output: 'page_files.cc',
  input: ['embed.py', 'page/index.html', 'page/style.css', 'page/icon.svg', 'page/licenses.txt',
          'page/app.js', 'page/api.js', 'page/clients.js', 'page/dom.js', 'page/overview.js',
          'page/queues.js', 'page/ranges.js', 'page/topics.js', 'page/words.js', 'page/bans.js',
          'page/limits.js', 'page/manage.js', 'page/nodes.js', 'page/users.js', 'page/usage.js',
          'page/http.js', 'page/backups.js', 'page/traffic.js', 'page/story.js',
          'page/cleaning.js', 'page/history.js', 'page/receipts.js', 'page/problems.js',
          'page/journal.js', 'page/timeline.js', 'page/figures.js', 'page/flow.js',
          'page/flows.js', 'page/form.js', 'page/plot.js', 'page/tree.js', 'page/trial.js',
          'page/plan.js', 'page/docs.js', 'page/json.js', 'page/order.js', 'page/payload.js',
          'page/search.js', site_js, chart_js],
  command: [find_program('python3'), '@INPUT0@', '@OUTPUT@', '@INPUT@'])
page_lib = static_library('skald_page', files('page.cc'), page_files,
  include_directories: root, implicit_include_directories: false, dependencies: cold_unit)
page = declare_dependency(link_with: page_lib)
